// Preloaded with --require, this makes a process and its children behave as if the package sqlite3 were not installed.
require('node:module').registerHooks({
  resolve(name, context, next) {
    if (name !== 'sqlite3') return next(name, context);
    throw Object.assign(new Error("Cannot find module 'sqlite3'"), { code: 'MODULE_NOT_FOUND' });
  },
});

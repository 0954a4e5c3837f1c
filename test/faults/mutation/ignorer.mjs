/* A plugin for Stryker, which loads it without TypeScript. It leaves out the code that decides nothing. */

/** Points at which the simulation aims its faults, and reports to logs, metrics and traces. */
const REPORTS = /\b(reach|emit|waitsFor|tracing\?\.\w+)$/;
/** Calls whose texts are sentences for people. */
const ERRORS = /^(broken|refused|\w*Error)$/;

const isCall = (path) => path.isCallExpression() || path.isOptionalCallExpression() || path.isNewExpression();
const calls = (path, names) => isCall(path) && names.test(path.get('callee').toString());
const isReport = (path) => calls(path.isExpressionStatement() ? path.get('expression') : path, REPORTS);
const isText = (path) => path.isTemplateLiteral() || (path.isStringLiteral() && path.node.value.includes(' '));

function shouldIgnore(path) {
  if (isReport(path)) return 'It only reports.';
  if (path.isIfStatement() && !path.node.alternate && isReport(path.get('consequent'))) return 'It only reports.';
  return isText(path) && calls(path.parentPath, ERRORS) ? 'It is the wording of an error.' : undefined;
}

export const strykerPlugins = [{ kind: 'Ignore', name: 'without-effect', factory: () => ({ shouldIgnore }) }];

export type Double =
  | 'NATS in memory'
  | 'simulated NATS'
  | 'stream in memory'
  | 'fake streams of members'
  | 'simulated network'
  | 'store in memory'
  | 'simulated store';

const NO_DISK = 'It has no disk, and `stele/testing` never restarts it. The simulated store covers restarts.';
const AT_ONCE = 'It does everything at once, so that the tests of users wait for nothing.';
const LIKE_A_CRASH = 'It closes like a crash after the last commit. Members must cope with those losses anyway.';
const UNORDERED = 'The port promises no order between a read and a save under way, although SQLite keeps one.';

/**
 * Every way in which a double may differ from the real thing, with the reason. The suites fail for a difference that is
 * not here, and for an entry that they no longer see. A store is compared by its liberties: it `never` takes one of
 * SQLite's, or `also` takes another.
 */
export const DIFFERENCES: Readonly<Record<Double, Readonly<Record<string, string>>>> = {
  'NATS in memory': {
    reconnecting: 'Its connections are never lost.',
    'draining a connection': 'Users never get the connection, and stele drains only subscriptions there.',
    'changing a payload after publishing it':
      'It copies at once, and the package `nats` a microtask later. Later in memory could fail a test that a cluster passes.',
    'sharing within a queue group': 'The first subscriber gets every message. With one member, no group has a second.',
  },
  'simulated NATS': {},
  'stream in memory': {
    'the state of the stream': 'Only members ask, to repair a stream. This one loses nothing.',
    'a direct get': 'Only members ask, to repair a stream or to erase it. This one is erased at once.',
    'an idle consumer': 'It is never forgotten. A loop deletes its consumer, and no process dies before it can.',
  },
  'fake streams of members': {},
  'simulated network': {
    'a broadcast of the only member': 'The real transport sends none. Every simulated cluster has several members.',
    'asking a member that no process has ever been': 'It never says that nobody is there, as the port allows.',
  },
  'store in memory': {
    'never: a crash loses a save under way': NO_DISK,
    'never: a crash loses a mark': NO_DISK,
    'never: a mark outlasts one restart and not the next': NO_DISK,
    'never: a crash loses a position': NO_DISK,
    'never: a position outlasts a crash that loses a mark': NO_DISK,
    'never: a position outlasts one restart and not the next': NO_DISK,
    'never: a crash loses a noted count': NO_DISK,
    'also: a closed store answers': 'Tests look into it after its member has stopped, or hand it to the next one.',
    'never: a save takes several commits': 'It has no blocks to keep small.',
    'never: a mark is not shown': 'It keeps whole names, so no two look alike.',
    'never: find has no answer for an untouched register': 'It keeps whole names, so no two look alike.',
    'never: recall misses a decision': 'All of it is in memory.',
    'never: a page of names is empty before the end': AT_ONCE,
    'never: erasing takes time': AT_ONCE,
  },
  'simulated store': {
    'also: an orderly restart loses a mark': LIKE_A_CRASH,
    'also: an orderly restart loses a position': LIKE_A_CRASH,
    'also: a load misses a save under way': UNORDERED,
    'also: a load sees a save that was called after it': UNORDERED,
    'also: find misses a save under way': UNORDERED,
    'also: a retired register is still loaded': 'The port allows that until it is erased. SQLite hides it at once.',
  },
};

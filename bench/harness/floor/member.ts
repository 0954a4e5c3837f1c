/*
 * Does the least that members over NATS and SQLite could do for a write: the messages and commits of stele, batched by the
 * same rules, and nothing else. It has no protocol: no ballots, no look at earlier values, no time-outs, no recovery after a
 * crash. The difference to stele is the cost of the protocol, as long as writes pass the members in this way.
 *
 *     node --import tsx member.ts <its place among the members> <how many members> <nats url> <file> [machines]
 */
import { connect, type Msg, type MsgHdrs } from 'nats';
import sqlite3 from 'sqlite3';
import { readyHeaders } from '../../../src/contract/headers.ts';
import { BatchQueue } from '../../../src/core/flow/batch-queue.ts';
import { Distance } from '../../../src/core/flow/distance.ts';
import { isFar } from '../../../src/protocol/round-zero.ts';
import { DEFAULT_SETTINGS } from '../../../src/settings.ts';
import { clockOf } from '../../../src/timing/timers.ts';
import { decodeFrame, decodeVote, type Entry, encodeFrame, encodeVote } from './frames.ts';
import { byAcceptorMachine, byProposerMachine, type Save } from './machines.ts';

const HOME = 0;
const OP_ID = '7f8a7c0e-3f52-4d0f-9a53-0c1f5f0d7c11';
const WON = headersOf('won');
const DECIDED = headersOf('decided');
const DATABASE = `
PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL; PRAGMA journal_mode = WAL;
CREATE TABLE journal (id INTEGER PRIMARY KEY, block BLOB NOT NULL) STRICT`;

const [self = 0, members = 0] = process.argv.slice(2, 4).map(Number);
const [url = '', file = '', manner] = process.argv.slice(4);
const hasMachines = manner === 'machines';
const journal = await openJournal(file);
const save = hasMachines ? byAcceptorMachine(journal) : journal;
const nats = await connect({ servers: url });
const values = new Map<string, Uint8Array>();

/** The callbacks of clients that wait for an answer, by the numbers of their writes. */
const asked = new Map<number, (entry: Entry) => void>();
let lastId = 0;

const { batchRegistersMax, batchBytesMax, openingsInFlightMax, fullBatchesInFlightMax, gatherDelayMs } =
  DEFAULT_SETTINGS;
const limits = { batchRegistersMax, batchBytesMax, batchesInFlightMax: openingsInFlightMax, fullBatchesInFlightMax };
const bytesOf = ({ name, value }: Entry) => name.length + value.length;
const distance = new Distance(members, isFar, DEFAULT_SETTINGS);
const openings = new BatchQueue<Entry>(
  limits,
  bytesOf,
  open,
  { clock: clockOf(console.error), distance },
  gatherDelayMs,
);

/** Openings that no other member has voted for yet. */
const waiting = new Map<number, () => void>();
let lastOpening = 0;

function write(name: string, value: Uint8Array, onWon: (entry: Entry) => void): void {
  lastId += 1;
  asked.set(lastId, onWon);
  openings.add({ id: lastId, name, value });
}

function open(entries: readonly Entry[]): Promise<void> {
  const report = () => answer(entries);
  return hasMachines ? byProposerMachine(() => collectVotes(entries), report) : collectVotes(entries).then(report);
}

/** Publishes an opening to all other members, and saves it here at the same time. */
function collectVotes(entries: readonly Entry[]): Promise<unknown> {
  lastOpening += 1;
  const number = lastOpening;
  const voted = new Promise<void>((resolve) => waiting.set(number, resolve));
  const frame = encodeFrame({ number, entries });
  if (members > 1) nats.publish('floor.open', frame);
  return Promise.all([save(frame), members > 1 ? voted : undefined]);
}

function answer(entries: readonly Entry[]): void {
  for (const entry of entries) {
    nats.publish(`register.decided.${entry.name}`, entry.value, { headers: WON });
    values.set(entry.name, entry.value);
    asked.get(entry.id)?.(entry);
    asked.delete(entry.id);
  }
}

type Frame = ReturnType<typeof decodeFrame>;

/** Openings that are to be saved in one commit. */
const lingering: Frame[] = [];

/**
 * Saves an opening at once in the member after the home, whose vote makes the quorum. The others gather openings for a while
 * and save them together.
 */
async function accept(frame: Frame): Promise<void> {
  if (self === HOME + 1) return await vote([frame]);
  lingering.push(frame);
  if (lingering.length > 1) return;
  setTimeout(() => void vote(lingering.splice(0)), DEFAULT_SETTINGS.lingerMs);
}

async function vote(frames: readonly Frame[]): Promise<void> {
  await save(Buffer.concat(frames.map(({ bytes }) => bytes)));
  for (const { number, entries } of frames) {
    nats.publish('floor.vote', encodeVote(number));
    for (const { name, value } of entries) values.set(name, value);
  }
}

function onVote(number: number): void {
  waiting.get(number)?.();
  waiting.delete(number);
}

function writeBatch(message: Msg): void {
  const body = JSON.parse(message.string()) as { register: string; value: unknown }[];
  const answers: string[] = [];
  for (const { register, value } of body) {
    const text = JSON.stringify(value);
    write(register, Buffer.from(text), () => {
      answers.push(`{"register":"${register}","outcome":"won","value":${text},"opId":"${OP_ID}"}`);
      if (answers.length === body.length) message.respond(Buffer.from(`[${answers.join(',')}]`));
    });
  }
}

/** Rejects while the other member has not started. */
async function measureDistance(): Promise<void> {
  const askedMs = performance.now();
  await nats.request(`floor.${HOME + 1}.ready`);
  distance.note('next', performance.now() - askedMs);
}

function listen(subject: string, take: (message: Msg) => void): void {
  nats.subscribe(subject, {
    queue: subject.startsWith('register') ? 'register' : '',
    callback: (_, message) => take(message),
  });
}

listen(`floor.${self}.ready`, (message) => message.respond());
if (self === HOME) {
  setInterval(() => void measureDistance().catch(() => undefined), DEFAULT_SETTINGS.heartbeatMs);
  listen('floor.vote', ({ data }) => onVote(decodeVote(data)));
  listen('register.write', writeBatch);
  listen('register.write.>', (message) => {
    const value = Buffer.from(message.data);
    write(message.subject.slice('register.write.'.length), value, () => message.respond(value, { headers: WON }));
  });
} else {
  listen('floor.open', ({ data }) => void accept(decodeFrame(data)));
}
listen('register.read.>', (message) => {
  message.respond(values.get(message.subject.slice('register.read.'.length)), { headers: DECIDED });
});

/** Appends a block in one commit. A failed commit ends the process. */
async function openJournal(path: string): Promise<Save> {
  const database = await new Promise<sqlite3.Database>((resolve, reject) => {
    const opened = new sqlite3.Database(path, (error) => (error === null ? resolve(opened) : reject(error)));
  });
  await new Promise<void>((resolve, reject) => {
    database.exec(DATABASE, (error) => (error === null ? resolve() : reject(error)));
  });
  const append = database.prepare('INSERT INTO journal (block) VALUES (?)');
  return (block) =>
    new Promise((resolve, reject) =>
      append.run(block, (error: Error | null) => (error === null ? resolve() : reject(error))),
    );
}

function headersOf(outcome: string): MsgHdrs {
  return readyHeaders(`Register-Outcome: ${outcome}\r\nRegister-Ballot: 0/n1/1\r\nRegister-Op-Id: ${OP_ID}\r\n`);
}

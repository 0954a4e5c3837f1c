import { setTimeout as sleep } from 'node:timers/promises';
import type { Dice } from '../simulation/dice.ts';
import { type Exit, startChild } from './children.ts';
import { commandLine } from './command-line.ts';
import type { World } from './world.ts';

/** Done; makes no sense at present, or too few members are up; no answer to rely on. */
const EXITS: ReadonlySet<Exit> = new Set([0, 2, 3]);

/** A command of an operator, as a process of its own. */
export interface Command {
  readonly exit: Promise<Exit>;
  /** All that it has said so far. */
  readonly said: () => string;
  readonly hasEnded: () => boolean;
  readonly kill: () => void;
}

/** Starts `stele` with these arguments, straight to the NATS servers. */
export function startCommand(world: World, args: readonly string[]): Command {
  const nats = ['--nats', world.options.servers.urls.join()];
  const stdio = ['ignore', 'pipe', 'pipe'] as const;
  const child = startChild(process.execPath, [commandLine(), ...args, ...nats], { stdio: [...stdio] });
  let said = '';
  let hasEnded = false;
  for (const stream of [child.process.stdout, child.process.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => {
      said += text;
    });
  }
  void child.exit.then(() => {
    hasEnded = true;
  });
  return { exit: child.exit, said: () => said, hasEnded: () => hasEnded, kill: () => child.process.kill('SIGKILL') };
}

/** Waits for a command, which may be killed at any moment while faults go on. @returns whether it says that all is done. */
export async function endOf(world: World, command: Command, name: string, dice: Dice): Promise<boolean> {
  if (world.calmForMs === 0 && dice.chance(0.3)) {
    const killMs = dice.between(500, 6_000);
    await Promise.race([command.exit, sleep(killMs)]);
    if (!command.hasEnded()) world.say(`${name}: SIGKILL`);
    command.kill();
  }
  const stop = () => command.kill();
  world.options.signal.addEventListener('abort', stop);
  const exit = await command.exit;
  world.options.signal.removeEventListener('abort', stop);
  world.options.signal.throwIfAborted();
  if (exit === 'SIGKILL') return false;
  const lastWords = command.said().trimEnd().split('\n').at(-1) ?? '';
  world.say(`${name}: exit code ${exit}${exit === 0 ? '' : `: ${lastWords}`}`);
  if (!EXITS.has(exit)) world.flag('a command that changes the members ends with 0, 2 or 3', `${name}: ${exit}`);
  return exit === 0;
}

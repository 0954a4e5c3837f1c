import type { PeerMessage, Received, Respond, Transport } from '../../../src/common/ports.ts';
import type { MemberId } from '../../../src/protocol/ballot.ts';
import type { Dice } from './dice.ts';
import type { Host } from './host.ts';
import { Interceptor } from './interceptor.ts';
import type { Life } from './life.ts';
import { Links } from './links.ts';
import { regionOf, WAY_CHANGES_MS } from './options.ts';
import type { World } from './world.ts';

/** Takes in an answer; returns whether anybody still listens for it. */
type Listener = (answer: PeerMessage) => boolean;
type Listening = Pick<Host, 'member' | 'address' | 'disk'>;
type Handler = (message: Received, respond: Respond) => void;

/** What members are connected by: it loses, delays, doubles and reorders, and keeps apart whom a partition keeps apart. */
export class Network {
  readonly interceptor = new Interceptor();
  readonly links: Links;
  readonly #world: World;
  readonly #dice: Dice;
  /** By the address of the host. */
  readonly #serving = new Map<string, { life: Life; handler: Handler }>();
  /** Who listens: clusters on one prefix share the subjects of equal ids. */
  readonly #listening: Listening[] = [];
  /** Whom nothing reaches from any other address, but those of the same cluster. */
  readonly #apart = new Set<string>();
  /** Who listens for answers to what was asked of everyone, of each life. */
  readonly #listeners = new Map<string, Set<(answer: PeerMessage) => void>>();
  readonly #cut = new Set<string>();
  #isLeadershipSilent = false;

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
    this.links = new Links(world.timeline);
  }

  /** From now on nothing gets from these to those, nor back unless `isOneWay`; what is under way included. */
  cut(these: readonly MemberId[], those: readonly MemberId[], isOneWay = false): void {
    for (const from of these) {
      for (const to of those) {
        this.#cut.add(`${from}>${to}`);
        if (!isOneWay) this.#cut.add(`${to}>${from}`);
      }
    }
    this.#world.witness?.onCut(these, those, isOneWay);
  }

  /** A host listens to what is sent to its member, and to what the others of its list of members tell everyone. */
  addHost(host: Listening): void {
    this.#listening.push(host);
  }

  /** These are on a network of their own from now on. */
  setApart(addresses: readonly string[]): void {
    for (const address of addresses) this.#apart.add(address);
  }

  /** Joins all networks to one. */
  joinAll(): void {
    this.#apart.clear();
  }

  heal(): void {
    if (this.#cut.size > 0) this.#world.witness?.onHealed();
    this.#cut.clear();
  }

  /** Whether all that members ask and say of who takes the writes is lost from now on. */
  silenceLeadership(isSilent: boolean): void {
    this.#isLeadershipSilent = isSilent;
  }

  /** The addresses that know that NATS denies them the messages of other members. */
  readonly denied = new Set<string>();

  /** @param isOpen whether it may still send: another transport may have taken its place. */
  transportOf(life: Life, isOpen: () => boolean): Transport {
    const { denied } = this;
    return {
      payloadBytesMax: this.#world.options.payloadBytesMax,
      get isDenied() {
        return denied.has(life.address);
      },
      region: regionOf(this.#world.options, life.address),
      serve: (handler) => this.#serving.set(life.address, { life, handler }),
      tell: (message, to) => {
        if (!isOpen()) return;
        if (to === undefined) this.#publish(life, message, () => false);
        else this.#askOne(life, to, message, () => false, noOne);
      },
      ask: (message, onAnswer) => {
        if (!isOpen()) return noOne;
        const listeners = this.#listeners.get(`${life}`) ?? new Set();
        this.#listeners.set(`${life}`, listeners);
        listeners.add(onAnswer);
        this.#publish(life, message, (answer) => {
          if (this.#world.tampering.crossesAnswers && (answer.type === 'replies' || answer.type === 'fast-accepted'))
            for (const listener of listeners) listener(answer);
          else if (!listeners.has(onAnswer)) return false;
          else onAnswer(answer);
          return true;
        });
        return () => listeners.delete(onAnswer);
      },
      askOne: (to, message, onAnswer, onNobody) => {
        if (!isOpen()) return noOne;
        const question = new Question(onAnswer);
        this.#askOne(life, to, message, question.onAnswer, () => question.isOpen && onNobody());
        return question.close;
      },
      announce: (message, onAnswer) => {
        const question = new Question(onAnswer);
        if (isOpen() && life.isTurnOn()) {
          this.#trace(life, 'every process', message, '→');
          for (const { address } of this.#listening) this.#deliver(life, address, message, question.onAnswer, noOne);
        }
        return question.close;
      },
    };
  }

  #tampered<Message extends Received>(message: Message): Message {
    const { dropsLiveCounts, boastsWhenSealed } = this.#world.tampering;
    if (boastsWhenSealed && message.type === 'sealed') {
      const follows = message.follows.map((one) => ({ ...one, commit: Number.MAX_SAFE_INTEGER, undecided: [] }));
      return { ...message, follows };
    }
    if (dropsLiveCounts === undefined || !('heartbeat' in message)) return message;
    if (message.type === 'presence' && dropsLiveCounts === 'of hellos') return message;
    return { ...message, sender: { ...message.sender, commits: message.heartbeat.credentials.commits } };
  }

  /** Brings a request of a client or its answer to the other end, or not. Once at most: what comes twice is two requests. */
  carryOnce(deliver: () => void): void {
    const { timeline, count, faults, options } = this.#world;
    if (this.#dice.chance(faults.lossShare)) count('lost message');
    else timeline.plan(this.#delayMs(options.regions !== undefined), deliver);
  }

  /** Sends a message past the orders of a scenario, through both links, and then into the random faults. */
  #send(from: string, to: string, message: Received, deliver: () => void, drop: (why: string) => void): void {
    const carry = () => this.#carry(from, to, deliver, drop, this.#isPromiseLate(message) ? this.#lateMs() : 0);
    this.interceptor.route(from, to, message, () => this.links.carry(from, to, message, carry, drop), drop);
  }

  #carry(from: string, to: string, deliver: () => void, drop: (why: string) => void, moreMs = 0): void {
    const { timeline, count, faults } = this.#world;
    if (this.#dice.chance(faults.lossShare)) {
      count('lost message');
      drop('lost');
      return;
    }
    const arrive = () => {
      if (this.#isCut(from, to)) drop('cut off');
      else deliver();
    };
    if (this.#isCut(from, to)) {
      drop('cut off');
      return;
    }
    const isNear = this.#isInOneRegion(from, to);
    timeline.plan(this.#delayMs(isNear) + moreMs, arrive);
    while (this.#dice.chance(faults.duplicateShare)) {
      count('duplicate');
      timeline.plan(this.#dice.chance(0.5) ? this.#delayMs(isNear) : this.#lateMs(), arrive);
    }
  }

  #isCut(from: string, to: string): boolean {
    return this.#cut.has(`${from}>${to}`) || this.#apart.has(from) !== this.#apart.has(to);
  }

  /** Brings one message to everyone else of the id space: what n1 of a stranger tells everyone reaches this cluster's n2 too. */
  #publish(life: Life, message: Received, onAnswer: Listener): void {
    if (!life.isTurnOn()) return;
    this.#trace(life, 'everyone', message, '→');
    const others = this.#listening.filter(
      ({ member, disk }) => member !== life.member && disk.members.includes(life.member),
    );
    this.#world.onSent(life, [...new Set(others.map(({ member }) => member))], message);
    for (const { address } of others) this.#deliver(life, address, message, onAnswer, noOne);
  }

  #askOne(life: Life, to: MemberId, message: Received, onAnswer: Listener, onNobody: () => void): void {
    if (!life.isTurnOn()) return;
    this.#trace(life, to, message, '→');
    this.#world.onSent(life, [to], message);
    const addresses = this.#listening.filter(({ member }) => member === to).map(({ address }) => address);
    const isAnyone = () => addresses.some((address) => this.#serving.get(address)?.life.isAlive);
    for (const address of addresses) {
      this.#deliver(life, address, message, onAnswer, () => isAnyone() || this.#sayNobody(life, address, onNobody));
    }
  }

  #deliver(life: Life, address: string, message: Received, onAnswer: Listener, ifNobody: () => void): void {
    const world = this.#world;
    const passage = world.witness?.onPosted(life.address, address, message);
    const drop = (why: string) => {
      this.#trace(life, address, message, why);
      passage?.onLost();
    };
    const deliver = () => {
      const target = this.#serving.get(address);
      if (target === undefined || !target.life.isAlive) {
        passage?.onLost();
        ifNobody();
        return;
      }
      passage?.onArrived();
      let isKnown = false;
      const respond: Respond = (answer) => {
        if (!target.life.isTurnOn()) return;
        world.conduct.onAnswer(target.life, answer, message, isKnown);
        this.#trace(target.life, life.address, answer, '⇢');
        world.onAnswered(target.life, life, answer, message);
        const onConductHeard = world.conduct.onAnswerSent(target.life, answer);
        const passageBack = world.witness?.onPosted(address, life.address, answer);
        const dropAnswer = (why: string) => {
          this.#trace(target.life, life.address, answer, why);
          passageBack?.onLost();
        };
        if (this.#isLeadershipLost(answer)) {
          dropAnswer('lost');
          return;
        }
        const arrive = () => {
          if (life.isAlive) passageBack?.onArrived();
          else passageBack?.onLost();
          this.#leakToNextLife(life, answer);
          life.enter(() => {
            onConductHeard(life);
            if (onAnswer(this.#tampered(answer))) world.onHeard(life, target.life, answer, true);
          });
        };
        this.#send(address, life.address, answer, arrive, dropAnswer);
      };
      target.life.enter(() => {
        // What waits for a member that goes on in another epoch is lost with its subscription.
        if (this.#serving.get(address) !== target) return;
        isKnown = world.conduct.onMessage(target.life, message);
        target.handler(this.#tampered(message), respond);
        world.onHeard(target.life, life, message, false);
      });
    };
    const isLost = message.type === 'fast-accept' ? this.#isFastAcceptLost() : this.#isLeadershipLost(message);
    if (isLost) drop('lost');
    else this.#send(life.address, address, message, deliver, drop);
  }

  #leakToNextLife({ address, isAlive }: Life, answer: PeerMessage): void {
    if (isAlive || !this.#world.tampering.keepsInbox || answer.type !== 'fast-accepted') return;
    const next = this.#serving.get(address)?.life;
    for (const listener of this.#listeners.get(`${next}`) ?? []) next?.enter(() => listener(answer));
  }

  #isFastAcceptLost(): boolean {
    const { faults, count } = this.#world;
    if (faults.lostFastAcceptShare === 0 || !this.#dice.chance(faults.lostFastAcceptShare)) return false;
    count('lost opening');
    return true;
  }

  #isLeadershipLost({ type }: Received): boolean {
    return this.#isLeadershipSilent && (type === 'probe' || type === 'charge');
  }

  #isPromiseLate(answer: Received): boolean {
    const { faults, count } = this.#world;
    if (faults.latePromiseShare === 0 || answer.type !== 'replies') return false;
    if (!answer.replies.some(({ type }) => type === 'promised')) return false;
    if (!this.#dice.chance(faults.latePromiseShare)) return false;
    count('late promise');
    return true;
  }

  /** Where nobody listens the sender may hear of it, or not. */
  #sayNobody(life: Life, address: string, onNobody: () => void): void {
    if (!this.#dice.chance(0.5)) return;
    this.#world.trace.note(`nobody is at ${address} for ${life}`);
    this.#carry(
      address,
      life.address,
      () => life.enter(onNobody),
      () => undefined,
    );
  }

  #trace(from: Life, to: MemberId, message: Received, how: string): void {
    this.#world.trace.note(`${from} ${how} ${to}`, message);
  }

  #isInOneRegion(one: string, other: string): boolean {
    const { options } = this.#world;
    return options.regions !== undefined && regionOf(options, one) === regionOf(options, other);
  }

  /** @param isNear whether both ends are in one region. Clients are in that of their member. */
  #delayMs(isNear: boolean): number {
    const { options, faults, count, timeline } = this.#world;
    const wayMs = isNear ? 0 : options.wayMs[timeline.nowMs < WAY_CHANGES_MS ? 0 : 1];
    if (options.jitterMs === 0 && faults.lateShare === 0) return wayMs + 0.2;
    if (!this.#dice.chance(faults.lateShare)) return wayMs + this.#dice.between(0.1, 0.2 + options.jitterMs);
    count('late message');
    return this.#lateMs();
  }

  #lateMs(): number {
    return this.#dice.next() ** 2 * this.#world.options.lateMaxMs;
  }
}

function noOne(): void {}

/** One question, until nobody wants its answers any more. */
class Question {
  isOpen = true;
  readonly onAnswer: Listener;

  constructor(onAnswer: (answer: PeerMessage) => void) {
    this.onAnswer = (answer) => {
      const isHeard = this.isOpen;
      if (isHeard) onAnswer(answer);
      return isHeard;
    };
  }

  readonly close = (): void => {
    this.isOpen = false;
  };
}

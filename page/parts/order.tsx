import { useEffect, useRef } from 'preact/hooks';
import { type Order, type OrderedMessage, orderOf } from '../drawing/order.ts';
import { pigmentsOf } from '../drawing/pigments.ts';
import { clipped, nameOf } from '../drawing/wording.ts';
import { firstAfter } from '../playing/pace.ts';
import type { Player } from '../playing/player.ts';
import { view } from './view.ts';

const ROW = 22;
const TOP = 22;
/** The mean width of a character of a label. */
const CHARACTER_WIDTH = 6;

/** Draws the messages of one register from top to bottom in the order in which they were sent and arrived. */
export function OrderPicture({ player }: { readonly player: Player }) {
  const register = player.register.value;
  const history = player.history.value;
  const order = orderOf(history, register);
  const pigments = pigmentsOf(history, register);
  const members = player.frame.value.members.map(({ id }) => id);
  const width = view.isNarrow.value ? 400 : 960;
  const xOf = (member: string) => ((members.indexOf(member) + 0.5) * width) / members.length;
  const now = firstAfter(order.moments, player.atMs.value);
  const height = TOP + (order.rows + 1) * ROW;
  const box = useRef<HTMLElement>(null);
  // Keeps the present row in the middle, without scrolling the page.
  useEffect(() => {
    const { current } = box;
    current?.scrollTo({ top: ((TOP + now * ROW) * current.clientWidth) / width - current.clientHeight / 2 });
  }, [now, register, width]);
  if (order.rows === 0) return <p class="empty">No message about a register yet.</p>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, and so must be within reach of the keyboard.
    <section ref={box} class="order" aria-label={`The messages about ${register} in their order`} tabIndex={0}>
      <div class="names">
        {members.map((member) => (
          <span key={member}>{member}</span>
        ))}
      </div>
      <svg
        viewBox={`0 0 ${width} ${height}`}
        role="img"
        aria-label={`${order.messages.length} messages between ${members.join(', ')}`}
      >
        {members.map((member) => (
          <line key={member} x1={xOf(member)} x2={xOf(member)} y1={0} y2={height} />
        ))}
        <line class="now" x1={0} x2={width} y1={TOP + (now - 0.5) * ROW} y2={TOP + (now - 0.5) * ROW} />
        {order.messages.map((one) => (
          <Line
            key={one.id}
            one={one}
            xOf={xOf}
            pigment={pigments.get(one.message.value ?? '')}
            isPast={one.sentRow < now}
          />
        ))}
        <Marks order={order} xOf={xOf} now={now} width={width} />
      </svg>
    </section>
  );
}

interface LineProps {
  readonly one: OrderedMessage;
  readonly xOf: (member: string) => number;
  readonly pigment: number | undefined;
  readonly isPast: boolean;
}

function Line({ one, xOf, pigment, isPast }: LineProps) {
  const { from, to, message, sentRow, receivedRow, event } = one;
  const [x1, y1] = [xOf(from), TOP + sentRow * ROW];
  const isSeen = receivedRow !== undefined;
  const x2 = isSeen ? xOf(to) : (x1 + xOf(to)) / 2;
  const y2 = TOP + (receivedRow ?? sentRow + 1) * ROW;
  const side = Math.sign(x2 - x1);
  const select = () => {
    view.selected.value = { type: 'event', event };
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the feed has the same for the keyboard.
    <g
      class={`line ${message.value === undefined ? 'bare' : `pigment-${pigment ?? 0}`} ${isPast ? '' : 'later'}`}
      onClick={select}
    >
      <line x1={x1} y1={y1} x2={x2} y2={y2} />
      {isSeen ? (
        <path d={`M${x2 - side * 9} ${y2 - 5}L${x2} ${y2}L${x2 - side * 9} ${y2 + 3}`} />
      ) : (
        <text x={x2} y={y2 + 4}>
          ✕
        </text>
      )}
      <text x={x1 + side * 10} y={y1 - 3} text-anchor={side > 0 ? 'start' : 'end'}>
        {nameOf(message)}
      </text>
    </g>
  );
}

interface MarksProps extends Pick<LineProps, 'xOf'> {
  readonly order: Order;
  readonly now: number;
  readonly width: number;
}

/** A label stands to the right of its mark, or to the left if it would leave the picture. */
function Marks({ order, xOf, now, width }: MarksProps) {
  return (
    <>
      {order.marks.map(({ member, row, text }) => {
        const x = xOf(member);
        const label = clipped(text, width / 3.2 / CHARACTER_WIDTH);
        const isLeft = x + 10 + label.length * CHARACTER_WIDTH > width;
        return (
          <g key={`${member} ${row} ${text}`} class={`saved ${row < now ? '' : 'later'}`}>
            <rect x={x - 5} y={TOP + row * ROW - 5} width={10} height={10} />
            <text x={isLeft ? x - 10 : x + 10} y={TOP + row * ROW + 4} text-anchor={isLeft ? 'end' : 'start'}>
              {label}
            </text>
          </g>
        );
      })}
    </>
  );
}

import { hasSilentDisk, type Present } from '../../admin/cluster/present.ts';

/** Formats the voters and learners for people. */
export function describe({ cluster, epoch, members, learners, absent = [] }: Present): string {
  const rows = [
    ...members.map((one, place) => [
      one.member,
      [one.state, ...(place === 0 ? ['the home'] : []), ...(hasSilentDisk(one) ? ['its disk hangs'] : [])].join(', '),
      one.storeId ?? '-',
    ]),
    ...learners.map(({ member, observes, registers, storeId }) => [
      member,
      `${observes ? 'observes' : 'learns'}, ${registers} registers so far`,
      storeId,
    ]),
    ...absent.map(({ member, observes, storeId }) => [member, `absent ${observes ? 'observer' : 'learner'}`, storeId]),
  ];
  const table = [['member', 'state', 'store'], ...rows];
  const widths = [0, 1].map((column) => Math.max(...table.map((row) => row[column]?.length ?? 0)));
  const lines = table.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  '));
  return [`cluster ${cluster}, epoch ${epoch}`, '', ...lines].join('\n');
}

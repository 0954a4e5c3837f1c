import { hasSilentDisk, type Present } from '../admin/cluster/present.ts';
import { columnsOf } from '../status/table.ts';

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
  const lines = columnsOf([['member', 'state', 'store'], ...rows], () => false);
  return [`cluster ${cluster}, epoch ${epoch}`, '', ...lines].join('\n');
}

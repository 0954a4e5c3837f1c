import assert from 'node:assert/strict';
import type { Site } from './site.ts';
import { IN_TOOLBOX } from './upkeep.ts';

const AWAIT_TOOLBOX = 'kubectl rollout status statefulset/stele-toolbox --timeout 3m';

/** Asks for the monitoring of NATS from another pod, and tries a restore while the toolbox cannot use NATS. */
export async function guards({ cluster, operator, clients }: Site): Promise<void> {
  const { run } = operator;
  const address = await cluster.field('pod/nats-1', '{.status.podIP}');
  const ask = `fetch('http://${address}:8222/connz').then(({ status }) => status, ({ cause }) => cause.code).then(console.log)`;
  assert.equal(await run(`${IN_TOOLBOX} node --eval "${ask}"`), 'ECONNREFUSED\n');

  await run(`kubectl set env statefulset/stele-toolbox STELE_TLS_CA=/certificates/operator.pem; ${AWAIT_TOOLBOX}`);
  await clients.undisturbedBy(() =>
    operator.isRefused(
      'sh deploy/kubernetes/restore.sh --accept-loss',
      /certificate cannot be verified.*not known whether a cluster serves/s,
    ),
  );
  await run(`kubectl apply --filename deploy/kubernetes/toolbox.yaml; ${AWAIT_TOOLBOX}`);
  await operator.untilWhole();
}

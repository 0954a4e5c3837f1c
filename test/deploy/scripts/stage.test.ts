import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SCRIPTS } from './rehearsal.ts';
import { prints, Stage } from './stage.ts';

test('a call gets its time after a hang that SIGKILL has ended', async () => {
  const stage = new Stage();
  onTestFinished(() => stage.remove());
  const killed = await stage.run(
    ['-c', 'setsid kubectl get & until [ -e hanging ]; do /bin/sleep 0.05; done; kill -9 -$!'],
    () => '',
    { at: { text: 'kubectl get', repetition: 0 }, by: 'a hang' },
  );
  expect(killed).toMatchObject({ code: 0, isStruck: true });

  const slow = () => `/bin/sleep 2; ${prints('answered')}`;
  const ended = await stage.run([join(SCRIPTS, 'bounded.sh'), '60', 'kubectl', 'get'], slow);
  expect(ended).toMatchObject({ code: 0, said: 'answered' });
});

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { anchorsOf } from '../docs/page.ts';
import { problemOfPromtool } from './promtool.ts';

const ALERTS = fileURLToPath(new URL('../../deploy/alerts.yml', import.meta.url));
const rules = readFileSync(ALERTS, 'utf8');

const OF_N1 = 'cluster="stele",member="n1"';
const LAST_SET = 'stele_backup_timestamp_seconds{job="backup",instance="toolbox:8224"}';
const refused = 'stele_peer_refused_total{cluster="stele",member="n1",peer="n3",refusal="lost-disk"}';
const requests = (outcome: string) => `stele_requests_total{${OF_N1},op="write",form="subject",outcome="${outcome}"}`;
const slowBuckets = (name: string, labels: string) => ({
  [`${name}_bucket{${OF_N1}${labels},le="0.256"}`]: '0+90x60',
  [`${name}_bucket{${OF_N1}${labels},le="4.096"}`]: '0+100x60',
  [`${name}_bucket{${OF_N1}${labels},le="+Inf"}`]: '0+100x60',
});

const markLags = (...lags: readonly string[]) =>
  Object.fromEntries(lags.map((lag, at) => [`stele_mark_lag_seconds{cluster="stele",member="n${at + 1}"}`, lag]));

type Series = Readonly<Record<string, string>>;

/** The series that make each alert fire, one value a minute in the notation of promtool, and the minute at which it does. */
const FIRING: Readonly<Record<string, readonly [minute: number, series: Series]>> = {
  SteleNoQuorum: [2, { [`stele_quorum{${OF_N1}}`]: '0x60', 'stele_quorum{cluster="stele",member="n2"}': '0x60' }],
  SteleNoMember: [2, { 'up{job="stele",instance="n1:8223"}': '0x60' }],
  SteleScrapeFails: [11, { 'up{job="stele",instance="n1:8223"}': '0x60' }],
  SteleMemberCutOff: [
    11,
    {
      [`stele_quorum{${OF_N1}}`]: '0x60',
      [`stele_nats_connected{${OF_N1}}`]: '1x60',
      'stele_quorum{cluster="stele",member="n2"}': '1x60',
    },
  ],
  SteleDiskHangs: [2, { [`stele_saving_seconds{${OF_N1}}`]: '3+60x60' }],
  SteleStreamMissing: [6, { [`stele_stream_missing{${OF_N1}}`]: '1x60' }],
  SteleMemberDown: [11, { [`stele_peer_up{${OF_N1},peer="n3"}`]: '0x60' }],
  SteleSecondMemberDown: [
    1,
    { [`stele_peer_up{${OF_N1},peer="n2"}`]: '0x60', [`stele_peer_up{${OF_N1},peer="n3"}`]: '0x60' },
  ],
  SteleMemberFailed: [1, { [`stele_member_state{${OF_N1},state="failed"}`]: '1x60' }],
  SteleMemberBehind: [16, { [`stele_behind_registers{${OF_N1},peer="n2"}`]: '5000x60' }],
  SteleStoreRefused: [6, { [refused]: '_x5 1x60' }],
  SteleStoreDamaged: [1, { [`stele_store_damaged{${OF_N1}}`]: '1x60' }],
  SteleClash: [1, { [`stele_clash{${OF_N1}}`]: '1x60' }],
  SteleUnanswered: [15, { [requests('won')]: '0+980x60', [requests('unknown')]: '0+20x60' }],
  SteleManyUnanswered: [15, { [requests('won')]: '0+90x60', [requests('unknown')]: '0+10x60' }],
  SteleWritesSlow: [15, slowBuckets('stele_request_duration_seconds', ',op="write",outcome="won"')],
  SteleCommitsSlow: [15, slowBuckets('stele_commit_duration_seconds', '')],
  SteleCommitsVerySlow: [15, slowBuckets('stele_commit_duration_seconds', '')],
  SteleEventLoopLag: [6, { 'nodejs_eventloop_lag_p99_seconds{job="stele",instance="n1:8223"}': '0.3x60' }],
  SteleWritesMove: [16, { [`stele_charges_total{${OF_N1}}`]: '0+1x60', [`stele_incarnation{${OF_N1}}`]: '1x60' }],
  SteleRestarts: [5, { [`stele_incarnation{${OF_N1}}`]: '1 2 3 4x60' }],
  StelePendingHigh: [
    2,
    { [`stele_pending_operations{${OF_N1}}`]: '900x60', [`stele_pending_operations_limit{${OF_N1}}`]: '1000x60' },
  ],
  SteleClientsRefused: [10, { [`stele_refused_total{${OF_N1},reason="busy"}`]: '0+1x60' }],
  SteleDiskLow: [6, { [`stele_disk_free_bytes{${OF_N1}}`]: '14x60', [`stele_disk_size_bytes{${OF_N1}}`]: '100x60' }],
  SteleDiskFullSoon: [30, { [`stele_disk_free_bytes{${OF_N1}}`]: '1000-5x60' }],
  SteleStreamRefuses: [12, { [`stele_stream_refused_total{${OF_N1}}`]: '0+1x60' }],
  SteleBackupOld: [61, { [LAST_SET]: '-90000+0x90' }],
  SteleNatsLost: [3, { [`stele_nats_connected{${OF_N1}}`]: '0x60' }],
  SteleMarkStuck: [31, markLags('0+60x60', '0+60x60', '0x60')],
  SteleErasureBehind: [
    76,
    { [`stele_retirement_entries{${OF_N1}}`]: '5+1x90', [`stele_retirement_erased_entries{${OF_N1}}`]: '4x90' },
  ],
  SteleStreamErasureBehind: [
    76,
    { [`stele_retirement_entries{${OF_N1}}`]: '5+1x90', [`stele_stream_erased_entries{${OF_N1}}`]: '4x90' },
  ],
};

/** A busy cluster in which all is well, and whose writes changed hands once. */
const HEALTHY: Series = {
  [LAST_SET]: '0x90',
  [`stele_quorum{${OF_N1}}`]: '1x60',
  'stele_quorum{cluster="stele",member="n2"}': '0x60',
  'up{job="stele",instance="n1:8223"}': '1x60',
  'up{job="stele",instance="n2:8223"}': '0x5 1x55',
  [`stele_saving_seconds{${OF_N1}}`]: '0x9 4 0.01x50',
  [`stele_peer_up{${OF_N1},peer="n3"}`]: '1x60',
  'stele_peer_up{cluster="stele",member="n2",peer="n3"}': '0x60',
  [`stele_member_state{${OF_N1},state="failed"}`]: '0x60',
  'stele_peer_refused_total{cluster="stele",member="n1",peer="n3",refusal="not-a-member"}': '_x5 1x60',
  [`stele_behind_registers{${OF_N1},peer="n2"}`]: '5000x10 3x50',
  [`stele_clash{${OF_N1}}`]: '0x60',
  [requests('won')]: '0+999x60',
  [requests('unknown')]: '0+1x60',
  [`stele_request_duration_seconds_bucket{${OF_N1},op="write",outcome="won",le="0.008"}`]: '0+100x60',
  [`stele_request_duration_seconds_bucket{${OF_N1},op="write",outcome="won",le="+Inf"}`]: '0+100x60',
  [`stele_commit_duration_seconds_bucket{${OF_N1},le="0.008"}`]: '0+100x60',
  [`stele_commit_duration_seconds_bucket{${OF_N1},le="+Inf"}`]: '0+100x60',
  'nodejs_eventloop_lag_p99_seconds{job="stele",instance="n1:8223"}': '0.01x60',
  'nodejs_eventloop_lag_p99_seconds{job="other",instance="x:80"}': '0.3x60',
  [`stele_charges_total{${OF_N1}}`]: '1x30 2x30',
  [`stele_incarnation{${OF_N1}}`]: '1x30 2x30',
  [`stele_pending_operations{${OF_N1}}`]: '100x60',
  [`stele_pending_operations_limit{${OF_N1}}`]: '1000x60',
  [`stele_refused_total{${OF_N1},reason="busy"}`]: '0x60',
  [`stele_refused_total{${OF_N1},reason="input"}`]: '0+1x60',
  [`stele_disk_free_bytes{${OF_N1}}`]: '100000-5x60',
  [`stele_disk_size_bytes{${OF_N1}}`]: '200000x60',
  [`stele_nats_connected{${OF_N1}}`]: '1x60',
};

const names = [...rules.matchAll(/^ +- alert: (\w+)$/gm)].map(([, name = '']) => name);

test('each alert has series here that make it fire', () => {
  expect(names.length).toBeGreaterThan(0);
  expect(Object.keys(FIRING).sort()).toEqual([...names].sort());
});

test('each alert links an entry of the runbook that exists', () => {
  const anchors = anchorsOf('docs/RUNBOOK.md');
  const links = [...rules.matchAll(/runbook_url: docs\/RUNBOOK\.md#(\S+)$/gm)].map(([, anchor]) => anchor);
  expect(links).toHaveLength(names.length);
  for (const link of links) expect(anchors).toContain(link);
});

/** Evaluates the rules, and expects a query at some minutes to give one sample of this value, or none. */
function check(series: Series, query: string, minutes: readonly number[], value?: number, interval = '1m'): void {
  const tests = [
    {
      interval,
      input_series: Object.entries(series).map(([key, values]) => ({ series: key, values })),
      promql_expr_test: minutes.map((minute) => ({
        expr: query,
        eval_time: `${minute}m`,
        exp_samples: value === undefined ? [] : [{ labels: '{}', value }],
      })),
    },
  ];
  const content = { rule_files: [ALERTS], evaluation_interval: interval, tests };
  expect(problemOfPromtool(['test', 'rules'], content)).toBeUndefined();
}

const inNamespace = (namespace: string, series: Series): Series =>
  Object.fromEntries(
    Object.entries(series).map(([key, values]) => [key.replace('{', `{namespace="${namespace}",`), values]),
  );

/** A target, and the cluster that its scrapes name. */
const target = (instance: string, up: string, cluster: string, quorum: string): Series => ({
  [`up{job="stele",instance="${instance}"}`]: up,
  [`stele_quorum{job="stele",instance="${instance}",cluster="${cluster}"}`]: quorum,
});

describe('on written series', () => {
  test.each(Object.entries(FIRING))(
    '%s fires, with or without a namespace, beside a healthy namesake',
    (name, [minute, series]) => {
      const all = { ...series, ...inNamespace('production', series), ...inNamespace('staging', HEALTHY) };
      const firing = (namespace: string) =>
        `count(ALERTS{alertname="${name}",alertstate="firing",namespace="${namespace}"})`;
      check(all, `${firing('')} * ${firing('production')} unless ${firing('staging')}`, [minute], 1);
    },
  );

  const [STAYS, FAILS, VANISHES, APPEARS] = ['1x60', '1x5 0x55', '1x5 stale', '_x6 1x55'];
  const vanished = target('a', VANISHES, 'stele', VANISHES);
  const healthy = target('b', STAYS, 'stele', STAYS);
  test.each<[string, Series, number | undefined]>([
    ['fires if there never was a target', {}, 1],
    ['fires once if all targets vanish', inNamespace('production', vanished), 1],
    ['fires if those of a namespace vanish', { ...inNamespace('production', vanished), ...healthy }, 1],
    ['fires if one of two clusters is down', { ...target('a', FAILS, 'orders', VANISHES), ...healthy }, 1],
    [
      'is silent if a restored cluster has new addresses',
      { ...vanished, ...target('c', APPEARS, 'new', APPEARS) },
      undefined,
    ],
    [
      'is silent if a restored cluster lacks one member',
      {
        ...target('a', FAILS, 'old', VANISHES),
        ...target('b', STAYS, 'old', VANISHES),
        ...target('b', STAYS, 'new', APPEARS),
      },
      undefined,
    ],
    ['is silent if the job has another name', { 'stele_quorum{job="shop",cluster="stele"}': STAYS }, undefined],
  ])('SteleNoMember %s', (_, series, alerts) => {
    check(series, 'count(ALERTS{alertname="SteleNoMember",alertstate="firing",job="stele"})', [8, 59], alerts);
  });

  test('SteleWritesMove fires if the home loses NATS again and again', () => {
    const series = { ...FIRING.SteleWritesMove?.[1], [`stele_nats_reconnects_total{${OF_N1}}`]: '0+0.5x60' };
    check(series, 'count(ALERTS{alertname="SteleWritesMove",alertstate="firing"})', [16], 1);
  });

  test('none fires if three restarts of NATS each interrupt the stream and the members', () => {
    const series = {
      [`stele_stream_refused_total{${OF_N1}}`]: '0 0 40 40 80 80 120x30',
      [`stele_nats_reconnects_total{${OF_N1}}`]: '0 0 1 1 2 2 3x30',
      [`stele_charges_total{${OF_N1}}`]: '0 0 2 2 4 4 6x30',
      [`stele_incarnation{${OF_N1}}`]: '1x36',
      [`stele_refused_total{${OF_N1},reason="busy"}`]: '0 0 9 18x33',
      [requests('won')]: '0+10x36',
      [requests('unknown')]: '0 0 9 18x33',
      [`stele_peer_up{${OF_N1},peer="n2"}`]: '1 1 0 1 0 1 0 1x30',
      [`stele_peer_up{${OF_N1},peer="n3"}`]: '1 1 0 1 0 1 0 1x30',
    };
    check(series, 'max_over_time(ALERTS{alertstate="firing"}[1h])', [30]);
  });

  test('none fires in a rolling restart, even if each member takes the writes for a moment when it starts', () => {
    const series = {
      'stele_incarnation{cluster="stele",member="n3"}': '1x20 2x40',
      'stele_charges_total{cluster="stele",member="n3"}': '0x20 1x40',
      'stele_incarnation{cluster="stele",member="n2"}': '1x22 2x38',
      'stele_charges_total{cluster="stele",member="n2"}': '0x22 1 2x37',
      [`stele_incarnation{${OF_N1}}`]: '1x24 2x36',
      [`stele_charges_total{${OF_N1}}`]: '1x24 0 1x35',
    };
    check({ ...series, [LAST_SET]: '0x90' }, 'ALERTS', [27, 30]);
  });

  test('none fires while erasure follows a moving mark, and one clock is a day ahead', () => {
    const series = {
      ...markLags('0x90', '0x90', '86400x90'),
      [`stele_retirement_entries{${OF_N1}}`]: '10+1x90',
      [`stele_retirement_erased_entries{${OF_N1}}`]: '0+1x90',
    };
    check({ ...series, [LAST_SET]: '0x90' }, 'ALERTS', [30, 89]);
  });

  test.each([
    ['fires if the stream deletes a tenth less than it stores', '10+12x60', '10+10.8x60', 1],
    ['is silent while it follows a short keep', '10+12x60', '8+12x60', undefined],
    ['is silent while one large move takes most of an hour', '10 11x60', '10x50 11x10', undefined],
  ])('SteleStreamErasureBehind %s', (_, entries, erased, alerts) => {
    const series = {
      [`stele_retirement_entries{${OF_N1}}`]: entries,
      [`stele_stream_erased_entries{${OF_N1}}`]: erased,
    };
    check(series, 'count(ALERTS{alertstate="firing"})', [30, 45], alerts);
  });

  test('SteleNoQuorum believes an observer only if no member is scraped', () => {
    const observer = (quorum: string) => ({
      'stele_quorum{cluster="stele",member="o1"}': quorum,
      'stele_epoch{cluster="stele",member="o1"}': '-1+0x60',
    });
    const query = 'count(ALERTS{alertname="SteleNoQuorum",alertstate="firing"})';
    check({ ...observer('1x60'), [`stele_quorum{${OF_N1}}`]: '0x60' }, query, [5], 1);
    check(observer('0x60'), query, [5], 1);
  });

  test.each([
    ['is silent while a set is made every day', '0x24 86400x24', undefined],
    ['fires if the sets stop', '0x48', 1],
    ['fires if their exporter stops too', '0x1', 1],
  ])('SteleBackupOld %s', (_, times, alerts) => {
    const query = 'count(ALERTS{alertname="SteleBackupOld",alertstate="firing"})';
    check({ [LAST_SET]: times }, query, [27 * 60, 48 * 60], alerts, '1h');
  });

  test.each<[string, Series]>([
    ['at all', { [`stele_quorum{${OF_N1}}`]: '1x5' }],
    [
      'for one namespace',
      {
        ...inNamespace('production', { [`stele_quorum{${OF_N1}}`]: '1x5' }),
        ...inNamespace('staging', { [`stele_quorum{${OF_N1}}`]: '1x5', [LAST_SET]: '0x5' }),
      },
    ],
  ])('SteleBackupOld fires if Prometheus does not get the time of the backups %s', (_, series) => {
    check(series, 'count(ALERTS{alertname="SteleBackupOld",alertstate="firing",namespace!="staging"})', [120], 1, '1h');
  });

  test('SteleNoMember fires if only the time of the backups is scraped', () => {
    check({ [LAST_SET]: '0x60' }, 'count(ALERTS{alertname="SteleNoMember",alertstate="firing"})', [5], 1);
  });

  test('none fires in a cluster that is well', () => {
    const everyTenth = [1, 10, 20, 30, 40, 50, 59];
    check(HEALTHY, 'ALERTS{alertstate="firing"}', everyTenth);
  });
});

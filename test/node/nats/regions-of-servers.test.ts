import { expect, test } from 'vitest';
import { isTooOldForRegions } from '../../../src/common/contract/routing.ts';
import { regionOf } from '../../../src/node/nats/connection.ts';

test.each([
  'east',
  'production-europe-west',
  'productioneuropewest01',
  'PRODUCTIONEUROPEWEST01',
  'ProductionEuropeWest01',
])('a cluster that was named %s is a region', (cluster) => expect(regionOf({ info: { cluster } })).toBe(cluster));

test.each(['', 'x3KQm0ZbT7vLrA9cWd2HfE', 'qwJHbnRtzKLmopXcvDfgYa'])(
  'a cluster that calls itself %j is none',
  (cluster) => expect(regionOf({ info: { cluster } })).toBeUndefined(),
);

test('servers before 2.10.28 are too old for regions, and one of an unknown version is not', () => {
  const versions = ['1.11.30', '2.9.30', '2.10.3', '2.10.27', '2.10.28', '2.11.0-RC.1', '2.15.1', '3.0.0', 'dev', ''];
  expect(versions.filter(isTooOldForRegions)).toEqual(['1.11.30', '2.9.30', '2.10.3', '2.10.27']);
});

test('a connection keeps its region between two attempts to connect', () => {
  const connection: { info?: { cluster?: string } } = { info: { cluster: 'east' } };
  const regions = [regionOf(connection)];
  delete connection.info;
  regions.push(regionOf(connection));
  connection.info = {};
  expect([...regions, regionOf(connection)]).toEqual(['east', 'east', undefined]);
});

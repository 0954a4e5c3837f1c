/** The releases that tests take from the git history. */
export const COMMITS = {
  '0.1.0': '38a8a40',
  '0.1.2': '1f05689',
  '0.1.3': '60744a5',
  '0.1.4': 'fa7fa9c',
  '0.2.1': '78b7f9b',
  '0.2.2': 'fe0aa27',
  '0.4.1': '0beb4de',
  '0.5.0': '267912a8',
  '0.6.0': 'dd85f044',
  '0.7.0': '0563f246',
  '0.8.0': '8ec8afa2',
  '0.9.0': '243113cc',
  '0.10.0': '565f30f4',
} as const;

export type Version = keyof typeof COMMITS;

import { describe } from 'vitest';
import { IS_LONG } from '../support/long.ts';
import { followRunbook } from './follow-runbook.ts';

describe.runIf(IS_LONG)('the runbook with Compose', () => followRunbook('Compose'));

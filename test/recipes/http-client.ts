import type { RequestListener } from 'node:http';
import { onTestFinished } from 'vitest';
import { listen } from './frameworks.ts';

interface Sent {
  readonly key?: string;
  readonly method?: string;
  readonly query?: string;
  readonly body?: object | string | null;
  readonly headers?: Record<string, string>;
  readonly signal?: AbortSignal;
}

/** Starts a server, and returns a function that sends it a request. */
export async function clientOf(listener: RequestListener) {
  const { url, close } = await listen(listener);
  onTestFinished(close);
  const send = async ({ key = 'cart-17', method = 'POST', query = '', body = { amount: 20 }, ...more }: Sent = {}) => {
    const isJson = body?.constructor === Object;
    const headers = { ...(key && { 'Idempotency-Key': key }), ...(isJson && { 'Content-Type': 'application/json' }) };
    const given = { method, body: isJson ? JSON.stringify(body) : (body as string), signal: more.signal ?? null };
    const response = await fetch(`${url}/pay${query}`, { ...given, headers: { ...headers, ...more.headers } });
    const { status } = response;
    const isReplay = response.headers.has('Idempotent-Replayed');
    return { status, isReplay, headers: response.headers, body: await response.text() };
  };
  return Object.assign(send, { url: `${url}/pay` });
}

export function formOf(content: string): FormData {
  const form = new FormData();
  form.set('title', 'Scan');
  form.set('scan', new Blob([content]), 'scan.txt');
  return form;
}

export const LONG = 'receipt '.repeat(1_000);

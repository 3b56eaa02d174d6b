#!/usr/bin/env node
// Runs a command on one machine only, under a lock of baton:
//
//   guard.mjs SCHEDULE -- COMMAND…
//
// Node 18 on Linux, nothing to install. README.md beside it has the settings and the exit codes.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import os from 'node:os';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * @typedef {object} Lock
 * @property {string} schedule_id
 * @property {string} holder
 * @property {number} token
 * @property {number} ttl_ms
 * @property {number} remaining_ms
 * @property {string} acquired_at
 * @property {string} expires_at
 * @property {string | null} occurrence
 * @property {number | null} attempt
 * @property {object | null} metadata
 */
/**
 * @typedef {object} Problem
 * @property {string} type
 * @property {string} title
 * @property {number} status
 * @property {string} code
 * @property {string} detail
 */

const { env } = process;
const endpoints = (env.BATON_ENDPOINT || 'http://127.0.0.1:7420').split(',');
const ttl_ms = Number(env.BATON_TTL_MS || 60000);
// Which firing this is, by a name that every machine gives it. Here there is one a day.
const occurrence = env.BATON_OCCURRENCE || new Date().toISOString().replace(/T.*/, 'T00:00:00Z');
const PATIENCE_MS = Math.min(10000, ttl_ms / 4); // until the service counts as unavailable
const GRACE_MS = 5000; // for the command to end, before the lock does
const SKIPPED = 75, LOST = 76, UNAVAILABLE = 125; // exit codes; any other one is the command's

/** By a clock that nobody sets, and that goes on while the machine sleeps. */
const now = () => os.uptime() * 1000;

/** One request. fetch() can't be told whom to trust. */
function send(url, settings, body) {
  const { request } = url.startsWith('https:') ? https : http;
  const ca = env.BATON_CA_FILE ? readFileSync(env.BATON_CA_FILE) : undefined;
  return new Promise((resolve, reject) => {
    request(url, { ...settings, ca }, (response) => {
      json(response).then((answer) => resolve({ status: response.statusCode, answer }), reject);
    }).on('error', reject).end(body);
  });
}

/**
 * Asks one node after the other until one decides. All requests here may be repeated.
 * @returns {Promise<{status: number, answer: any, sent: number}>} with a Lock or a Problem, and when it was asked for
 */
async function ask(method, path, { body, key, patience = PATIENCE_MS } = {}) {
  const headers = { 'Content-Type': 'application/json' };
  if (key) headers['Idempotency-Key'] = key;
  if (env.BATON_TOKEN_FILE) headers.Authorization = `Bearer ${readFileSync(env.BATON_TOKEN_FILE, 'utf8').trim()}`;
  for (const until = now() + patience; ; await sleep(200)) {
    const sent = now();
    let why;
    try {
      const signal = AbortSignal.timeout(3000);
      const { status, answer } = await send(endpoints[0] + path, { method, headers, signal }, body && JSON.stringify(body));
      if (![429, 502, 503, 504].includes(status)) return { status, answer, sent };
      why = answer.detail;
    } catch (error) {
      why = `${endpoints[0]}: ${error.message || error.code}`;
    }
    if (now() > until) throw new Error(why);
    endpoints.push(endpoints.shift()); // the next one
  }
}

/** A lock that is ours. `stopAt`: when the command has to be stopped. */
class Held {
  constructor(path, /** @type {Lock} */ lock, firstSent, sent) {
    this.path = path;
    this.token = lock.token;
    this.count(lock, firstSent, sent);
    setInterval(() => this.renew(), ttl_ms / 3).unref();
  }

  /** From before the question, and a thousandth less: two clocks may differ by as much. */
  count(/** @type {Lock} */ lock, firstSent, sent) {
    this.stopAt = Math.min(firstSent + lock.ttl_ms * 0.999, sent + lock.remaining_ms * 0.999) - GRACE_MS;
  }

  async renew() {
    const firstSent = now();
    try {
      const patience = ttl_ms / 3 - 3500; // then the next one begins
      const { status, answer, sent } = await ask('POST', `${this.path}/renew`, { body: { token: this.token }, patience });
      if (status === 200) this.count(answer, firstSent, sent);
      if (status === 409) this.stopAt = 0; // revoked, or over
    } catch { /* until it is time to stop */ }
  }

  async release(outcome) {
    try {
      await ask('DELETE', `${this.path}?token=${this.token}&outcome=${outcome}`);
    } catch (error) {
      console.error(`the lock isn't released, and ends by itself: ${error.message}`);
    }
  }
}

function signalAll(child, signal) {
  try {
    process.kill(-child.pid, signal);
  } catch { /* nobody is left */ }
}

/** The exit code of the command, or LOST when it had to be stopped. Rejects when it can't be started. */
function run([file, ...args], held) {
  return new Promise((resolve, reject) => {
    const settings = { ...env, BATON_TOKEN: held.token }; // let what the command writes to refuse a smaller one
    const child = spawn(file, args, { env: settings, stdio: 'inherit', detached: true });
    let isLost = false;
    const watch = setInterval(() => {
      if (isLost || now() < held.stopAt) return;
      isLost = true;
      signalAll(child, 'SIGTERM');
      setTimeout(() => signalAll(child, 'SIGKILL'), GRACE_MS / 2).unref();
    }, 100);
    for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => signalAll(child, signal));
    child.on('error', (error) => {
      clearInterval(watch);
      reject(error);
    });
    child.on('exit', (code, signal) => {
      clearInterval(watch);
      signalAll(child, 'SIGKILL'); // nothing that it started outlives the lock
      resolve(isLost ? LOST : code ?? 128 + os.constants.signals[signal]);
    });
  });
}

async function main([schedule, separator, ...command]) {
  if (separator !== '--' || command.length === 0) {
    console.error('usage: guard.mjs SCHEDULE -- COMMAND…');
    return 64;
  }
  const path = `/locks/${schedule}`;
  const wanted = { holder: env.BATON_HOLDER || os.hostname(), ttl_ms, occurrence };
  const firstSent = now();
  let decision;
  try {
    decision = await ask('POST', path, { body: wanted, key: randomUUID() });
    if (![201, 409].includes(decision.status)) throw new Error(decision.answer.detail);
  } catch (error) {
    console.error(`schedule ${schedule} skipped — lock service unavailable: ${error.message}`);
    return UNAVAILABLE;
  }
  const { status, answer, sent } = decision;
  if (status === 409) {
    const isHeld = answer.code === 'lock_held'; // "schedule … skipped — lock held by peer …"
    console.error(isHeld ? answer.detail : `schedule ${schedule} skipped — ${answer.detail}`);
    return SKIPPED;
  }
  const held = new Held(path, answer, firstSent, sent);
  let code;
  try {
    code = await run(command, held);
  } catch (error) {
    console.error(error.message);
    await held.release('abandoned');
    return 127;
  }
  if (code === LOST) console.error(`schedule ${schedule}: the lock is lost, and the command was stopped`);
  await held.release(code === 0 ? 'succeeded' : 'failed');
  return code;
}

process.exit(await main(process.argv.slice(2)));

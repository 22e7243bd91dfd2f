// Starts Waybill, an OIDC provider and Chromium, all on loopback.
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import Provider from 'oidc-provider';
import { chromium } from 'playwright-core';

const waybill = fileURLToPath(new URL('../../bin/waybill', import.meta.url));
const psql = (url, sql) => execFileSync('psql', ['-XAtc', sql, url], { encoding: 'utf8' }).trim();

async function listen() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

export async function freeAddress() {
  const server = await listen();
  const { port } = server.address();
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
}

// Runs `waybill run` on a new database, and reads the address and key that it prints.
export async function startWaybill(args, env = {}) {
  const dir = mkdtempSync(join(tmpdir(), 'waybill-browser-'));
  const name = `browser_${randomBytes(6).toString('hex')}`;
  psql(process.env.DATABASE_URL, `CREATE DATABASE ${name}`);
  const database = Object.assign(new URL(process.env.DATABASE_URL), { pathname: name }).href;
  const [any, simulator] = ['127.0.0.1:0', await freeAddress()];
  const child = spawn(waybill, ['run', ...args], {
    cwd: dir,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: {
      PATH: process.env.PATH, DATABASE_URL: database, CARRIERSIM_ADDR: simulator,
      WAYBILL_API_ADDR: any, WAYBILL_API_ADMIN_ADDR: any, WAYBILL_WORKER_ADMIN_ADDR: any, ...env,
    },
  });
  const exited = once(child, 'exit');
  const [, url, key] = await new Promise((resolve, reject) => {
    let output = '';
    child.stdout.on('data', (chunk) => {
      const match = (output += chunk).match(/Console: (\S+)\nSign in with the key (\S+)\n/);
      if (match) resolve(match);
    });
    exited.then(() => reject(new Error(`waybill run ended early; its logs are in ${dir}`)), reject);
  });
  const createKey = (caller, scopes) =>
    execFileSync(waybill, ['keys', 'create', '--caller', caller, '--scopes', scopes], { env: { DATABASE_URL: database }, encoding: 'utf8', stdio: 'pipe' }).trim();
  let orderKey;
  let readKey;
  return {
    url,
    key,
    sql: (sql) => psql(database, sql),
    logs: () => readdirSync(dir, { recursive: true }).filter((file) => file.endsWith('.log')).map((file) => readFileSync(join(dir, file), 'utf8')).join(''),
    createKey,
    // Waits for up to `wait` seconds for the result, and returns the response's body. A carrier's refusal is not an error.
    async order(body, wait = 0) {
      orderKey ??= createKey('browser', 'labels:write');
      const response = await fetch(new URL('/v1/labels', url), {
        method: 'POST',
        headers: {
          Authorization: `Bearer ${orderKey}`, 'Content-Type': 'application/json', 'Idempotency-Key': randomBytes(8).toString('hex'), Prefer: `wait=${wait}`,
        },
        body: JSON.stringify(body),
      });
      if (!response.ok && response.status !== 422) throw new Error(await response.text());
      return response.json();
    },
    // Stops a shop's whole order, as the application that has placed it.
    async stopOrder({ shop, order_id }) {
      const response = await fetch(new URL(`/v1/shop-order/stop?${new URLSearchParams({ shop, order_id })}`, url), {
        method: 'PUT', headers: { Authorization: `Bearer ${orderKey}`, 'Content-Type': 'application/json' }, body: JSON.stringify({ on: true }),
      });
      if (!response.ok) throw new Error(await response.text());
    },
    // Makes the simulator's next purchase go wrong.
    async fail(fault) {
      const response = await fetch(`http://${simulator}/_sim/faults`, { method: 'PUT', body: JSON.stringify({ rules: [{ fault, count: 1 }] }) });
      if (!response.ok) throw new Error(await response.text());
    },
    // Returns a label's document, as an application would fetch it.
    async fetchLabel(label) {
      readKey ??= createKey('browser', 'labels:read');
      const response = await fetch(new URL(label.document, url), { headers: { Authorization: `Bearer ${readKey}` } });
      if (!response.ok) throw new Error(await response.text());
      return response.text();
    },
    async scan(trackingNo) {
      const response = await fetch(`http://${simulator}/_sim/scans`, { method: 'POST', body: JSON.stringify({ tracking_nos: [trackingNo], kind: 'in_transit' }) });
      if (!response.ok) throw new Error(await response.text());
    },
    async refuseVoids() {
      const response = await fetch(`http://${simulator}/_sim/faults`, { method: 'PUT', body: JSON.stringify({ void_rules: [{ fault: 'refuse' }] }) });
      if (!response.ok) throw new Error(await response.text());
    },
    async charges(reference) {
      const ledger = await (await fetch(`http://${simulator}/_sim/ledger`)).text();
      return ledger.trim().split('\n').map((line) => JSON.parse(line)).filter((e) => e.kind === 'charge' && e.reference === reference);
    },
    async stop() {
      child.kill();
      await exited;
      psql(process.env.DATABASE_URL, `DROP DATABASE ${name} WITH (FORCE)`);
      rmSync(dir, { recursive: true });
    },
  };
}

// Each user belongs to the group of the same name. The issuer is on localhost and the console on
// 127.0.0.1, so the browser treats them as different sites.
export async function startProvider(origin) {
  const server = await listen();
  const issuer = `http://localhost:${server.address().port}`;
  const secret = randomBytes(16).toString('hex');
  const provider = new Provider(issuer, {
    clients: [{ client_id: 'waybill', client_secret: secret, redirect_uris: [`${origin}/console/oidc/callback`] }],
    claims: { email: ['email', 'email_verified'], profile: ['groups'] },
    cookies: { keys: [secret] },
    features: { devInteractions: { enabled: false } },
    pkce: { required: () => true },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: [sub] }) }),
  });
  const handle = provider.callback();
  server.on('request', async (request, response) => {
    if (!request.url.startsWith('/interaction/')) return handle(request, response);
    const accountId = new URL(request.url, issuer).searchParams.get('user');
    if (!accountId) return response.setHeader('Content-Type', 'text/html').end('<form><label>User <input name="user"></label></form>');
    const grant = new provider.Grant({ accountId, clientId: 'waybill' });
    grant.addOIDCScope('openid email profile');
    await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
  });
  return {
    env: {
      WAYBILL_CONSOLE_URL: origin, WAYBILL_OIDC_ISSUER: issuer, WAYBILL_OIDC_CLIENT_ID: 'waybill', WAYBILL_OIDC_CLIENT_SECRET: secret,
      WAYBILL_OIDC_OPERATOR_GROUPS: 'dispatch', WAYBILL_OIDC_FINANCE_GROUPS: 'audit,payables', WAYBILL_OIDC_ADMIN_GROUPS: 'it',
    },
    stop: () => server.close().closeAllConnections(),
  };
}

// Responds to every webhook with its current status, and keeps the requests.
export async function startReceiver() {
  const server = await listen();
  const receiver = { port: server.address().port, status: 200, requests: [], stop: () => server.close().closeAllConnections() };
  server.on('request', async (request, response) => {
    receiver.requests.push({ headers: request.headers, body: await text(request) });
    response.writeHead(receiver.status).end();
  });
  return receiver;
}

export function startBrowser() {
  return chromium.launch({
    executablePath: process.env.CHROMIUM ?? execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim(),
    args: ['--disable-gpu', '--disable-quic', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1'],
  });
}

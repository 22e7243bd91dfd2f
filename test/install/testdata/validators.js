// Checks a running Waybill against the Zod validators that @hey-api/openapi-ts generates from its contract.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import * as validators from './validators/zod.gen.js';

const patterns = [];
const contract = JSON.parse(readFileSync('openapi.json', 'utf8'), (name, value) => {
  if (name === 'pattern') patterns.push(value);
  return value;
});
const operations = new Map(Object.entries(contract.paths).flatMap(([path, item]) =>
  Object.entries(item).map(([method, operation]) => [operation.operationId, { ...operation, path, method: method.toUpperCase() }])));

const waybill = (...args) => execFileSync('waybill', args, { encoding: 'utf8', stdio: 'pipe' }).trim();
const apiKey = waybill('keys', 'create', '--caller', 'fulfilment', '--scopes', 'labels:write,labels:read,operator,finance:read,finance:write');
const validator = (id, part) => validators[`z${id[0].toUpperCase()}${id.slice(1)}${part}`];

// Writes a BigInt as a JSON number, without rounding it.
const stringify = (body) => JSON.stringify(body, (_, value) => (typeof value === 'bigint' ? `bigint:${value}` : value))?.replace(/"bigint:(\d+)"/g, '$1');

function accept(schema, value, about) {
  const { data, error } = schema.safeParse(value);
  assert.ok(!error, `${about}: the validator refuses ${stringify(value)}: ${error?.message}`);
  return data;
}

// Sends a request without validating it, and validates the response.
async function send(id, status, { path = {}, query = {}, headers = {}, body } = {}) {
  const operation = operations.get(id);
  const url = `${process.env.WAYBILL_URL}${operation.path.replace(/\{(\w+)\}/g, (_, name) => path[name])}?${new URLSearchParams(query)}`;
  const response = await fetch(url, {
    method: operation.method,
    headers: { Authorization: `Bearer ${apiKey}`, ...(body && { 'Content-Type': 'application/json' }), ...headers },
    body: stringify(body),
    signal: AbortSignal.timeout(60_000),
  });
  const text = await response.text();
  assert.ok([status].flat().includes(response.status), `${id} returned ${response.status}: ${text}`);
  if (!response.headers.get('Content-Type').includes('json')) return { text };
  assert.doesNotMatch(text, /"[\d-]+T[\d:.]+[+-]\d\d:\d\d"/, `${id}: times must be in UTC, which validators accept without any option`);
  return { text, data: accept(response.ok ? validator(id, 'Response') : validators.zProblem, JSON.parse(text), id) };
}

// Validates a request, sends it, and validates the response.
function call(id, status, request = {}) {
  for (const [part, value] of Object.entries({ Path: request.path, Query: request.query, Headers: request.headers, Body: request.body })) {
    if (value) accept(validator(id, part), value, id);
  }
  return send(id, status, request);
}

const shipTo = { name: 'Ada Jones', street1: '12 Elm Street', city: 'Portland', state: 'OR', postal_code: '97205', country: 'US' };
const shop = `validators-${randomUUID()}`;
const order = (fields) => ({ shop, order_id: randomUUID(), parcel_no: 1, service: 'ground', weight_g: 1450, ship_to: shipTo, ...fields });
const newKey = () => ({ 'Idempotency-Key': randomUUID() });
const newKeyAndWait = () => ({ ...newKey(), Prefer: 'wait=30' });
const buy = (fields) => call('orderLabel', 201, { headers: newKeyAndWait(), body: order(fields) });
const signed = { actor: 'ann', why: 'Testing the validators' };

test('the generated file is plain text', () => {
  assert.equal(readFileSync('validators/zod.gen.ts', 'utf8').match(/(?!\n)[\p{Cc}\p{Cf}]/u)?.[0], undefined);
});

test('every pattern compiles with and without the u flag', () => {
  assert.ok(patterns.length > 0);
  for (const pattern of patterns) for (const flags of ['', 'u']) new RegExp(pattern, flags);
});

test("the validators accept the contract's examples", () => {
  const examples = (content) => {
    const media = content?.['application/json'] ?? {};
    return media.example ? [media.example] : Object.values(media.examples ?? {}).map(({ value }) => value);
  };
  let count = 0;
  for (const [id, { requestBody, responses }] of operations) {
    const successes = Object.entries(responses).filter(([status]) => status < 300);
    const parts = { Body: examples(requestBody?.content), Response: successes.flatMap(([, response]) => examples(response.content)) };
    for (const [part, values] of Object.entries(parts)) {
      for (const value of values) accept(validator(id, part), value, id);
      count += values.length;
    }
  }
  assert.ok(count > operations.size);
});

for (const id of ['S42', '01001', '#1001 Zürich', '📦'.repeat(64), '9223372036854775806', 1001, 2 ** 53 - 1, 2n ** 53n + 1n, 2n ** 63n - 1n]) {
  test(`the order id ${stringify(id)} is accepted and returned as sent`, async () => {
    // JSON.parse rounds a number above 2^53, so only the response's text has the exact id.
    const parsed = typeof id === 'bigint' ? BigInt(Number(id)) : id;
    const check = ({ text, data }, item = data) => {
      assert.ok(text.includes(`"order_id":${stringify(id)},`), text);
      assert.equal(item.order_id, parsed);
    };
    assert.equal(accept(validators.zOrderLabelBody, order({ order_id: id }), 'orderLabel').order_id, id);
    const bought = await buy({ order_id: id });
    const { label_id, intent_id } = bought.data;
    check(bought);
    check(await call('getLabel', 200, { path: { label_id } }));
    check(await call('getIntent', 200, { path: { intent_id } }));
    const stored = await call('getOrder', 200, { path: { intent_id } });
    check(stored, stored.data.order);
    const labels = await call('listLabels', 200, { query: { shop, order_id: id } });
    check(labels, labels.data.labels[0]);
    const intents = await call('listIntents', 200, { query: { shop, order_id: id } });
    check(intents, intents.data.intents[0]);
  });
}

test('an order may have upper case, empty strings, nulls, and times with an offset and a fraction', async () => {
  const nulls = Object.fromEntries(Object.keys(contract.components.schemas.LabelRequest.properties).map((name) => [name, null]));
  for (const fields of [
    { ...nulls, ...order() },
    { label_format: 'ZPL', priority: 'LOW', signature: 'None', label_size: '4X6', weight_g: null, weight: { value: 1.5, unit: 'LB' } },
    { label_format: '', priority: '', signature: '', ship_date: '', shop: '', ship_to: { ...shipTo, company: '', street2: 'Rear\ndoor' } },
    { buy_by: '2099-03-01T17:00:00.123456789-08:00', first_sent_at: '2026-03-01T09:30:00+05:30', metadata: { kept: '', omitted: null } },
  ]) {
    const { intent_id } = (await buy(fields)).data;
    await call('getOrder', 200, { path: { intent_id } });
    await call('getIntent', 200, { path: { intent_id } });
  }
  await call('listLabels', 200, { query: { created_from: '2026-03-01T09:30:00.5+05:30' } });
});

test('the validators and the server refuse a wrong order', async () => {
  for (const fields of [
    ...['', 'x'.repeat(65), 'a\0b', '1001\n', 'a\u0085b', 0, -1, 1.5, 1e19, true, null, undefined].map((order_id) => ({ order_id })),
    ...[' ', 'a\0b', 3].map((service) => ({ service })),
    { shop: 'a\x7fb' }, { metadata: { note: 'a\x1bb' } }, { ship_to: { ...shipTo, city: 'Port\0land' } },
    { label_format: 'epl' }, { buy_by: 'tomorrow' }, { parcel_no: '1' },
  ]) {
    const body = order(fields);
    assert.ok(!validators.zOrderLabelBody.safeParse(body).success, `the validator accepts ${stringify(fields)}`);
    await send('orderLabel', 400, { headers: newKey(), body });
  }
  // The generator ignores the rule that an order needs a service unless it has a method, so only the server applies it.
  await send('orderLabel', 400, { headers: newKey(), body: order({ service: undefined }) });
  // No pattern that works in both Go and JavaScript can name a bidirectional override, so only the server refuses it.
  await send('orderLabel', 400, { headers: newKey(), body: order({ order_id: 'a\u202eb' }) });
});

test('the validators refuse a wrong response', async () => {
  const label = JSON.parse((await buy()).text);
  for (const fields of [{ order_id: false }, { label_id: 'none' }, { tracking_no: undefined }, { bought_at: 'today' }]) {
    assert.ok(!validators.zOrderLabelResponse.safeParse({ ...label, ...fields }).success, stringify(fields));
  }
});

test('an order is quoted, accepted while its account is paused, and cancelled', async (t) => {
  const body = order();
  assert.ok((await call('getRates', 200, { body })).data.rates.length > 0);
  const pause = (on) => call('pauseAccount', 200, { path: { carrier: 'sim' }, body: { on, ...signed } });
  await pause(true);
  t.after(() => pause(false));
  const headers = newKey();
  const { intent_id } = (await call('orderLabel', 202, { headers, body })).data;
  await call('orderLabel', 409, { headers, body });
  await call('listIntents', 200, { query: { idempotency_key: headers['Idempotency-Key'] } });
  await call('cancelIntent', [200, 202], { path: { intent_id } });
  await call('orderLabel', 422, { headers: { ...headers, Prefer: 'wait=30' }, body });
});

test('a batch has labels and problems', async () => {
  const orders = [order(), order({ order_id: 2n ** 62n }), order({ service: 'unknown' })].map((order) => ({ idempotency_key: randomUUID(), order }));
  const { data } = await call('orderLabels', 200, { headers: { Prefer: 'wait=30' }, body: { orders } });
  assert.deepEqual(data.results.map(({ status }) => status), [201, 201, 400]);
});

test('a label is corrected, held, printed, voided and erased', async () => {
  const { label_id, order_id } = (await buy()).data;
  const path = { label_id };
  const { revision } = (await call('getLabel', 200, { path })).data;
  await call('correctLabel', 200, { path, headers: { 'If-Match': `"v${revision}"` }, body: { note: 'Repacked', weight_g: null } });
  for (const on of [true, false]) await call('holdLabel', 200, { path, body: { on } });
  await call('listForms', 200, { path });
  await call('printLabels', 200, { body: { label_ids: [label_id], ids: null, format: 'PDF' } });
  await call('printLabels', 409, { body: { label_ids: null, ids: [randomUUID()] } });
  await call('voidLabel', [200, 202], { path });
  await call('voidLabels', 200, { body: { label_ids: [label_id, randomUUID()] } });
  await call('eraseOrder', [200, 409], { body: { shop, order_id, ...signed } });
});

test('a label is put on a manifest', async () => {
  const { label_id } = (await buy()).data;
  const body = { label_ids: [label_id], carrier: null, ship_date: null };
  const { manifest_id } = (await call('createManifest', 201, { headers: newKeyAndWait(), body })).data;
  await call('getManifest', 200, { path: { manifest_id } });
});

test('an event has the order id as it was sent', { timeout: 60_000 }, async (t) => {
  const receiver = createServer().listen(0, '127.0.0.1');
  t.after(() => receiver.close().closeAllConnections());
  await once(receiver, 'listening');
  waybill('webhooks', 'create', '--caller', 'fulfilment', '--events', 'intent.purchased', '--url', `http://127.0.0.1:${receiver.address().port}`);
  const received = once(receiver, 'request');
  await buy({ order_id: 'S43' });
  const [request, response] = await received;
  const body = await json(request);
  response.end();
  assert.equal(accept(validators.zHearEventWebhookRequest, { body, headers: request.headers }, 'event').body.data.order_id, 'S43');
});

test('every list is accepted', async () => {
  for (const [id, { method, path }] of operations) {
    if (method === 'GET' && id.startsWith('list') && !path.includes('{')) {
      await call(id, 200, { query: validator(id, 'Query')?.shape.limit ? { limit: 500 } : undefined });
    }
  }
});

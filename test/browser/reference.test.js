// The API reference at /docs, in a browser that can reach only Waybill.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import axe from 'axe-core';
import { startBrowser, startWaybill } from './stack.js';

const problems = [];
let browser, app, origin, page;

const link = (name) => page.getByRole('link', { name, exact: true }).first();
const see = (text) => page.getByText(text).filter({ visible: true }).first().waitFor();

// Waits until some text is on the screen, without scrolling to it.
const scrolledTo = (text) => page.waitForFunction((text) => [...document.querySelectorAll('p, li')].some((element) => {
  if (!element.textContent.includes(text)) return false;
  const { top, height } = element.getBoundingClientRect();
  return height > 0 && top >= 0 && top < window.innerHeight;
}), text, { polling: 250 });

function createKey() {
  const waybill = fileURLToPath(new URL('../../bin/waybill', import.meta.url));
  const database = Object.assign(new URL(process.env.DATABASE_URL), { pathname: app.sql('SELECT current_database()') }).href;
  const args = ['keys', 'create', '--caller', 'reader', '--scopes', 'labels:write,labels:read'];
  return execFileSync(waybill, args, { env: { DATABASE_URL: database }, encoding: 'utf8', stdio: 'pipe' }).trim();
}

// Checks that the page fits a phone, and that axe-core finds nothing serious.
async function inspect(name) {
  await page.evaluate(() => Promise.allSettled(document.getAnimations().filter((a) => a.effect.getTiming().iterations === 1).map((a) => a.finished)));
  if (await page.evaluate(() => document.documentElement.scrollWidth > window.innerWidth)) problems.push(`${name} overflows`);
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/390-docs-${name}.png` });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => window.axe.run({ iframes: false, preload: false, resultTypes: ['violations'] }));
  for (const { id, impact, nodes } of violations) {
    if (['serious', 'critical'].includes(impact)) problems.push(`${name}: ${id}: ${nodes[0].html}`);
  }
}

// Sends the request that is open in the request editor, and returns Waybill's response.
async function send(path) {
  const [response] = await Promise.all([page.waitForResponse(origin + path), page.getByRole('button', { name: /^Send \w+ request to/ }).click()]);
  return response;
}

before(async () => {
  [browser, app] = await Promise.all([startBrowser(), startWaybill([])]);
  origin = new URL(app.url).origin;
});

after(async () => {
  await browser?.close();
  await app?.stop();
});

// A request to another origin fails the test, whether the Content-Security-Policy stops it or this route does.
// Chromium's own PDF viewer is exempt. It loads if a test lasts long enough after a label is shown.
beforeEach(async () => {
  const context = await browser.newContext({ viewport: { width: 390, height: 860 }, reducedMotion: 'reduce' });
  context.setDefaultTimeout(120_000);
  await context.route((url) => url.origin !== origin && !url.protocol.startsWith('chrome'), (route) => {
    problems.push(`request to ${route.request().url()}`);
    return route.abort();
  });
  page = await context.newPage();
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => /Content Security Policy/i.test(message.text()) && problems.push(message.text()));
});

afterEach(async () => {
  await page.context().close();
  assert.deepEqual(problems.splice(0), []);
});

test('a reader goes from the home page to the reference, buys a label once and downloads it', async () => {
  await page.goto(origin);
  await inspect('home');
  await page.getByRole('main').getByRole('link', { name: 'API reference' }).click();
  await see('Requests from this page are real.');
  await inspect('introduction');

  const key = createKey();
  await page.getByLabel('Bearer Token').first().fill(key);
  await link('Order a label').click();
  await scrolledTo('For a thermal printer, send');
  await inspect('operation');

  await page.getByRole('button', { name: /Test Request.*post \/v1\/labels\)/i }).click();
  const bought = await send('/v1/labels');
  assert.equal(bought.status(), 201);
  const label = await bought.json();
  await page.getByRole('dialog').getByText('201 Created').first().waitFor();
  await inspect('response');

  const replayed = await send('/v1/labels');
  assert.equal(replayed.headers()['idempotent-replayed'], 'true');
  assert.deepEqual(await replayed.json(), label);
  const charges = await app.charges(app.sql('SELECT reference FROM label_intents'));
  assert.deepEqual(charges.map((charge) => charge.tracking_no), [label.tracking_no]);

  await page.getByRole('button', { name: 'Close Client' }).click();
  await link('Download the label').click();
  await page.getByRole('button', { name: /Test Request.*get \/v1\/labels\/{label_id}\/document/i }).click();
  const id = page.getByRole('dialog').getByRole('row', { name: /label_id/ }).getByRole('combobox', { name: 'Value' });
  await id.fill(label.label_id);
  await id.blur();
  assert.equal((await send(label.document)).headers()['content-type'], 'application/pdf');
  await page.getByRole('dialog').locator('[src^="blob:"], [data^="blob:"]').waitFor({ state: 'attached' });

  const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.cookie]));
  assert.ok(!stored.includes(key), 'the browser must not keep the API key');
});

test("the introduction leads to an address's fields and an order's states", async () => {
  await page.goto(`${origin}/docs`);
  for (const [name, text] of [['Address', 'The street and house number.'], ['IntentState', 'Waybill is buying the label']]) {
    await link(name).click();
    await scrolledTo(text);
  }
});

// Returns the values of a text field that has no enum. They come from a pattern that accepts them in any case, such as
// ^([gG]|[kK][gG])?$, or else from the list in the field's description.
function fixedValues({ type, pattern = '', description = '' }) {
  const lower = pattern.replace(/\[([a-z])[A-Z]\]/g, '$1');
  if (lower !== pattern) return lower.match(/\w+/g);
  const listed = description.match(/(?<=`)\w+(?=`)/g) ?? [];
  return [type].flat().includes('string') && listed.length > 1 ? listed : [];
}

test("a request's fields show their allowed values", async () => {
  const { schemas } = (await (await fetch(`${origin}/v1/openapi.json`)).json()).components;
  const checked = [];
  for (const [object, { properties = {}, additionalProperties }] of Object.entries(schemas)) {
    // Only requests refuse unknown fields.
    if (additionalProperties !== false && object !== 'StoredOrderFields') continue;
    const fields = Object.entries(properties).filter(([, field]) => fixedValues(field).length > 0);
    if (fields.length > 0) await page.goto(`${origin}/docs#objects/${object}`);
    for (const [name, field] of fields) {
      const row = page.locator(`li:has(> .property-heading [id$="/objects/${object}.${name}"])`);
      await row.waitFor();
      const shown = await row.locator('.property-description code').filter({ visible: true }).allInnerTexts();
      assert.deepEqual(fixedValues(field).filter((value) => !shown.includes(value)), [], `${object}.${name} hides these values`);
      checked.push(`${object}.${name}`);
    }
  }
  for (const field of ['Weight.unit', 'Failover.strategy', 'LabelRequest.dangerous_goods']) assert.ok(checked.includes(field), field);
});

test('an order id is described once', async () => {
  await page.goto(`${origin}/docs#objects/ErasureRequest`);
  const row = page.locator('li:has(> .property-heading [id$="/objects/ErasureRequest.order_id"])');
  assert.equal((await row.innerText()).match(/Your number for the order/g).length, 1);
});

test('an error links to its cause and remedy', async () => {
  const response = await fetch(`${origin}/v1/labels`);
  const problem = await response.json();
  assert.equal(response.headers.get('Link'), `<${problem.doc_url}>; rel="help"`);
  await page.goto(new URL(problem.doc_url, origin).href);
  assert.match(await page.locator(':target').innerText(), /401 unauthenticated.*Authorization: Bearer KEY/s);
  await inspect('errors');
});

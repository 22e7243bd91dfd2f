// Every page of the console. The tests share the sample data and run in order.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { after, afterEach, before, describe, test } from 'node:test';
import axe from 'axe-core';
import { freeAddress, startProvider, startReceiver, startWaybill } from './stack.js';
import {
  button, checkAccessibility, closeBrowser, download, field, inspect, link, newVisitor, page, problems, reloadUntil, search, see, signIn,
} from './visitor.js';

const LISTS = ['', 'orders', 'doubt', 'manifests', 'unused', 'findings', 'disputes', 'credits', 'invoices', 'payments', 'files', 'months', 'runs', 'keys', 'webhooks', 'audit', 'help', 'recovery'];
const INVOICE_HEADER = 'invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,reference,ship_date,description,amount,invoice_total\n';
const MARKUP = '<b>Dock & "door"</b>';
let provider, app;

const open = (path) => page.goto(`${app.url}/${path}`);
const reference = (order) => app.sql(`SELECT reference FROM label_intents WHERE order_id = ${order}`);
const lastMonth = () => app.sql("SELECT to_char(now() AT TIME ZONE 'UTC' - interval '1 month', 'YYYY-MM')");

async function signInWithOIDC(user, path) {
  await newVisitor();
  await open(path);
  await link('Continue with single sign-on').click();
  await field('User').fill(user);
  await page.keyboard.press('Enter');
}

async function tabTo(target) {
  for (let i = 0; i < 50; i++) {
    await page.keyboard.press('Tab');
    if (await target.evaluate((element) => element === document.activeElement)) return;
  }
  assert.fail(`${target} cannot be reached by keyboard`);
}

// Presses a copy button, and returns the clipboard's text.
async function copy(target) {
  await target.click();
  await page.locator('[data-copied=Copied]').first().waitFor();
  return page.evaluate(() => navigator.clipboard.readText());
}

// Returns the first text of each matching element, if it takes more than one line.
function wrapped(selector) {
  return page.locator(selector).evaluateAll((cells) => cells.filter((cell) => {
    const range = document.createRange();
    range.selectNode(cell.firstChild);
    return range.getClientRects().length > 1;
  }).map((cell) => cell.firstChild.textContent));
}

async function inspectLists(url, prefix) {
  for (const path of LISTS) {
    assert.equal((await page.goto(`${url}/${path}`)).status(), 200, path);
    await inspect(`${prefix}-${path || 'overview'}`);
  }
}

async function upload(name, text) {
  await field('Invoice file').setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(text) });
  await button('Preview').click();
}

// Imports a FedEx invoice whose lines are [kind, tracking number, description, cents].
async function importInvoice(number, day, lines) {
  const decimal = (cents) => (cents / 100).toFixed(2);
  const total = decimal(lines.reduce((sum, line) => sum + line[3], 0));
  const account = app.sql("SELECT min(account) FROM labels WHERE carrier = 'fedex'");
  await link('Invoices').click();
  await link('Upload invoice').click();
  await upload(`${number}.csv`, INVOICE_HEADER + lines.map(([kind, tracking, text, cents], i) =>
    `${number},${day},fedex,${account},USD,${i + 1},${kind},${tracking},,,${text},${decimal(cents)},${total}\n`).join(''));
  await button('Import as shown').click();
}

async function decideGroup(title, action, count) {
  await button(`Decide: ${title}, fedex`).click();
  await page.getByRole('dialog').getByLabel('Decision').selectOption(action);
  await page.getByRole('dialog').getByLabel('Note').fill('Reviewed');
  await Promise.all([page.waitForEvent('load'), button(`Apply to ${count}`).click()]);
  await see(`Updated ${count}.`);
}

// Stores FedEx labels for 12.00 each, and returns their invoice lines with the differences of an ordinary week.
function shipWeek(parcels) {
  app.sql(`
    CREATE TEMP TABLE seed AS
    SELECT n, gen_random_uuid() AS label, gen_random_uuid() AS intent, now() - interval '3 days' AS at FROM generate_series(700001, 700000 + ${parcels}) AS n;
    INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version,
      carrier, reference, request, state, label_id, created_at, finished_at)
    SELECT intent, 'shop', 'k' || n, sha256(''), 'r', n, 1, 1, 'fedex', 'REF' || n, '{}', 'purchased', label, at, at FROM seed;
    INSERT INTO labels (label_id, intent_id, caller_id, order_id, parcel_no, label_version, carrier, account, service, tracking_no,
      cost_cents, currency, label_format, created_by_key, carrier_key, reference, carrier_label_id, learned_by, bought_at)
    SELECT label, intent, 'shop', n, 1, 1, 'fedex', (SELECT min(account) FROM labels WHERE carrier = 'fedex'), 'ground', '770000' || n,
      1200, 'USD', 'pdf', 'k' || n, 'carrier:shop:k' || n, 'REF' || n, 'shp_' || n, 'call', at FROM seed;
    ANALYZE labels, label_intents`);
  const lines = [['invoice_level', '', 'Weekly pickup', 1500]];
  // Each difference is on so many of 1,000 parcels.
  const differences = [
    [123, 'residential', 'Residential', 366], [20, 'weight', 'Weight correction', 240], [11, 'weight', 'Weight correction', 1480],
    [4, 'address_correction', 'Address correction', 2400], [150, 'accessorial', 'Demand', 45], [1, 'freight', 'Ground', 1200],
  ].flatMap(([share, ...line]) => Array(share).fill(line));
  for (let n = 1; n <= parcels; n++) {
    const [tracking, slot] = [`770000${700000 + n}`, n % 1000];
    lines.push(['freight', tracking, 'Ground', { 998: 900, 999: 3100 }[slot] ?? 1200]);
    const [kind, text, cents] = differences[slot] ?? [];
    if (kind) lines.push([kind, tracking, text, cents]);
    if (slot < 30) lines.push(['freight', `880000${700000 + n}`, 'Ground', 1350]);
  }
  return lines;
}

// Returns the balance of each of FedEx's ledger accounts in a journal, in cents.
function fedexBalances(journal) {
  const balances = {};
  for (const row of journal.split('\n').filter((line) => line.includes(',fedex,'))) {
    const [account, , , debit, credit] = row.split(',').slice(-5);
    balances[account] = (balances[account] ?? 0) + Math.round((debit - credit) * 100);
  }
  return balances;
}

// Returns an element's text with single spaces.
const textOf = async (target) => (await target.innerText()).replace(/\s+/g, ' ');

describe('console', () => {
  before(async () => {
    const address = await freeAddress();
    provider = await startProvider(`http://${address}`);
    app = await startWaybill(['--sample', '--api-addr', address], provider.env);
  });
  after(() => Promise.all([closeBrowser(), app?.stop(), provider?.stop()]));
  afterEach(() => assert.deepEqual(problems.splice(0), []));

  test('every list, empty', async (t) => {
    const empty = await startWaybill([]);
    t.after(empty.stop);
    await signIn(empty);
    await see('Nothing needs attention');
    await inspectLists(empty.url, 'empty');

    await page.goto(empty.url);
    assert.match(await textOf(page.locator('#checklist')), /account Done .* worker Done .* order Done .* first order To do .* first label To do/);
    const command = await copy(button('Copy the command: Send the first order'));
    await page.goto(`${empty.url}/keys/new?scope=labels:write&scope=labels:read`);
    await page.getByRole('combobox', { name: 'Caller' }).fill('shop');
    await button('Create key').click();
    const env = { PATH: process.env.PATH, WAYBILL_API_KEY: await copy(button('Copy API key')) };
    assert.match(execFileSync('sh', ['-c', command], { env, encoding: 'utf8', stdio: 'pipe' }), /"tracking_no"/);
    await page.goto(empty.url);
    assert.equal(await page.locator('#checklist').count(), 0, 'the first label ends the checklist');
  });

  test('the sample fills every page', async () => {
    await signIn(app);
    for (const text of ['3 orders in doubt need review', 'with a delivery exception', 'not moving', '3 unused labels', /invoices? overdue/]) await see(text);
    await open('?period=month');
    const bars = await page.locator('.chart').evaluateAll((charts) => charts.map((chart) => chart.querySelectorAll('rect + rect:not([height="0.0"])').length));
    assert.ok(bars.length === 4 && bars.every((n) => n >= 12), `bars per chart: ${bars}`);
    for (const path of [...LISTS.filter((list) => !['credits', 'help', 'recovery'].includes(list)), 'months/preview?month=' + lastMonth()]) {
      await open(path);
      assert.equal(await page.locator('.empty').count(), 0, path);
      assert.ok(await page.locator(path === 'manifests' ? '#manifests tbody tr' : 'tbody tr').count(), path);
    }
    await open('manifests');
    await link('Form 1').waitFor();
    await inspectLists(app.url, 'full');
  });

  test('a laptop shows services and recipients on one line', async () => {
    await signIn(app);
    await page.setViewportSize({ width: 1366, height: 768 });
    await open('orders');
    await see('USPS_GROUND_ADVANTAGE');
    assert.deepEqual(await wrapped('[data-label=Account] small, [data-label=Recipient]'), []);

    await page.locator('[data-label=Account] small, [data-label=Recipient], .status small').evaluateAll((cells) => {
      for (const cell of cells) cell.firstChild.textContent = 'W'.repeat(100);
    });
    await inspect('orders-long-values');
  });

  test('a tablet shows one row for each order, and breaks no number or service', async () => {
    await page.setViewportSize({ width: 820, height: 1180 });
    await open('orders');
    await see('USPS_GROUND_ADVANTAGE');
    await page.locator('.tracking code').first().evaluate((code) => { code.textContent = '9400111899223197428490'; });
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/820-orders.png` });
    assert.deepEqual(await wrapped('[data-label=Account] small, .tracking code'), []);
    const bottoms = await page.locator('.orders tbody tr').evaluateAll((rows) => rows.map((row) => row.getBoundingClientRect().bottom));
    assert.ok(bottoms.filter((bottom) => bottom <= 1180).length >= 10);
  });

  test("the overview adds up the sample's orders, in any time zone", async (t) => {
    t.after(() => signIn(app));
    const orders = 'label_intents AS i LEFT JOIN labels AS l USING (label_id)';
    const dollars = "to_char(coalesce(sum(cost_cents), 0) / 100.0, 'FM999,990.00') || ' USD'";
    // The expected value is read before and after the page, because an hour may end in between.
    async function compare(path, shown, sql) {
      const earlier = app.sql(sql);
      await open(path);
      const text = await shown();
      if (text !== earlier) assert.equal(text, app.sql(sql), path);
    }
    const totals = async () => (await Promise.all([0, 1, 2].map((n) => textOf(page.locator('.tile strong').nth(n))))).join('|');
    for (const zone of ['UTC', 'America/Los_Angeles', 'Pacific/Chatham']) {
      await signIn(app, zone);
      const start = (bar, back) => `(date_bin('${bar}', now() AT TIME ZONE '${zone}', '2000-01-01') - interval '${back}') AT TIME ZONE '${zone}'`;
      const starts = { '': `date_trunc('hour', now(), '${zone}') - interval '23 hours'`, week: start('6 hours', '162 hours'), month: start('1 day', '29 days') };
      for (const [period, since] of Object.entries(starts)) {
        await compare(`?period=${period}`, totals,
          `SELECT count(l), ${dollars}, count(*) FILTER (WHERE state <> 'purchased') FROM ${orders} WHERE finished_at >= ${since}`);
        assert.ok(await page.locator('.chart').first().locator('rect + rect:not([height="0.0"])').count() >= 9, `${period} in ${zone}`);
      }
    }
    for (const account of ['sim', 'primary', 'fedex', 'ups', 'usps']) {
      const cell = page.locator(`#accounts tr:has(strong:text-is("${account}")) [data-label="Spent today"]`);
      await compare('', async () => (await textOf(cell)).match(/\S+ USD/)[0],
        `SELECT ${dollars} FROM ${orders} WHERE l.carrier = '${account}' AND finished_at >= date_trunc('day', now(), 'UTC')`);
    }
  });

  test('help and the API reference need no network', async () => {
    await open('doubt');
    await link('Explain the terms on this page').click();
    await page.locator('#doubt:target').waitFor();
    const [response] = await Promise.all([page.waitForResponse(/\/docs\/?$/), link('API reference').first().click()]);
    assert.ok(response.status() < 400);
  });

  test('a phone has a collapsed menu and collapsed filters', async (t) => {
    t.after(() => page.setViewportSize({ width: 1360, height: 860 }));
    await page.setViewportSize({ width: 390, height: 860 });
    await open('');
    assert.equal(await link('Findings').count(), 0);
    await button('Menu').click();
    await page.evaluate(axe.source);
    await checkAccessibility('open menu');
    await link('Findings').click();
    await button('Filters').waitFor();
    assert.equal(await field('Sort by').count(), 0);
    await button('Filters').click();
    await field('Sort by').selectOption('deadline');
    await button('Filter').click();
    await button('Filters (1)').waitFor();
  });

  test('the overview refreshes itself, and says when it cannot', async (t) => {
    t.after(() => signIn(app));
    await page.clock.install();
    await open('');
    app.sql("UPDATE carrier_accounts SET pause_reason = 'Renewed' WHERE carrier = 'primary'");
    await page.clock.fastForward(30_000);
    await see('Renewed');
    await page.context().setOffline(true);
    await page.clock.fastForward(30_000);
    await see('out of date');
  });

  test('find a parcel, print and download its label', async () => {
    await search(app.sql("SELECT lower(tracking_no) FROM labels WHERE label_format = 'png'"));
    for (const text of ['Order 50001', 'Adult', '250.00', 'Shipping charge', 'packing_station']) await see(text);
    assert.ok(await page.locator('#label').evaluate((image) => image.naturalWidth));
    await inspect('order-png');
    await page.evaluate(() => { window.print = () => {}; });
    await button('Print').click();
    await page.locator('.printing').waitFor();
    const printed = (await page.pdf({ preferCSSPageSize: true })).toString('latin1');
    assert.deepEqual(printed.match(/MediaBox \[.*?\]/g), ['MediaBox [0 0 288 432]'], 'one 4 x 6 inch page');
    await see('If you reprint, destroy the first copy');
    await button('Reprint').waitFor();
    await link('Parcel 2, version 1').click();
    await see('Return label');
    await search('50003');
    for (const text of ['Cotton jumper', 'Failover choices', 'Moved from primary to sim', 'The account was paused.']) await see(text);
    assert.match(await download(button('Download')), /^%PDF/);
    assert.match(await download(link('Commercial invoice (pdf)')), /^%PDF/);
    await inspect('order-customs');
    assert.equal(await page.locator('#label').evaluate((frame) => typeof frame.contentWindow.print), 'function');
    await search('#1042');
    await see('outlet');
  });

  test('search by recipient and by part of a number', async () => {
    await search('sample customer 13');
    await link('50013').click();
    await see('Order 50013');
    await search(app.sql('SELECT right(tracking_no, 6) FROM labels WHERE order_id = 50020'));
    await link('50020').waitFor();
    await search('sample customer 23');
    await link('49001').click();
    for (const text of ['Order 49001', 'Ground Commercial']) await see(text);
    await search('97205');
    assert.doesNotMatch(page.url(), /97205/);
    await field('Account').selectOption('fedex');
    await field('Status').selectOption('in_doubt');
    await button('Filter').click();
    await page.waitForURL(/view=in_doubt/);
    assert.equal(await page.locator('tbody tr').count(), 3);
    await inspect('orders-filtered');
    assert.match(await download(link('Export CSV')), /^accepted_at.*\n(.*,in_doubt,fedex,.*Sample Customer \d+,.*\n){3}$/);
  });

  test('print selected labels', async () => {
    const pages = (pdf) => pdf.match(/\/Type\/Page\b/g).length;
    await open('orders');
    await link('Today').click();
    for (const order of ['50001, parcel 1', '50005, parcel 1']) await field(`Select order ${order}`).check();
    await button('Print selected').click();
    for (let i = 0; i < 2; i++) assert.equal(pages(await download(button('Print 2 labels, with 1 reprint'))), 2);
    await page.goBack();
    await button('Print all matching').click();
    for (const text of ['Nothing was printed', 'The label is voided.', 'is in ZPL format']) await see(text);
    await inspect('print-left-out');
    assert.equal(pages(await download(button('Print 16 labels, with 3 reprints'))), 16);
  });

  test("days follow the browser's time zone", async (t) => {
    t.after(() => signIn(app));
    await signIn(app, 'America/Los_Angeles');
    await see('midnight in America/Los_Angeles');
    await see(/:00 P[SD]T$/);
  });

  test('show the pieces of a shipment', async () => {
    await app.order({
      order_id: 'SO-2001', parcel_no: 1, service: 'ground', pieces: [{ weight_g: 900 }, { weight_g: 1200 }, { weight_g: 400 }],
      ship_to: { name: 'Pat Pieces', street1: '12 Elm Street', city: 'Portland', state: 'OR', postal_code: '97205', country: 'US' },
    });
    await search('#so-2001');
    await reloadUntil('Download all pieces');
    await inspect('order-pieces');
    assert.equal((await download(button('Download all pieces'))).match(/\/Type\/Page\b/g).length, 3);
    await page.reload();
    assert.match(await download(button('Download piece 3')), /^%PDF/);
  });

  test('settle an order that the carrier charged for', async () => {
    const [charge] = await app.charges(reference(50017));
    await open('doubt');
    await link('50017').click();
    await field('Yes: record the label').check();
    await field('Tracking number').fill(charge.tracking_no);
    await field('What did you check?').fill('Shipping history');
    await button('Review').click();
    await see('Enter the cost');
    await field('Cost').fill('0');
    await button('Review').click();
    await see('The cost is zero');
    await inspect('settle-warning');
    await open(`doubt/${app.sql('SELECT intent_id FROM label_intents WHERE order_id = 50017')}`);
    await field('Yes: record the label').check();
    await field('Tracking number').fill(charge.tracking_no);
    await field('What did you check?').fill('Shipping history');
    await field('Cost').fill((charge.amount_cents / 100).toFixed(2));
    await inspect('settle');
    assert.equal(await copy(button('Copy reference')), reference(50017));
    await button('Review').click();
    await see('will be recorded as bought');
    await button('Settle 1 order').dblclick();
    await see('Settled 1 order.');
    assert.equal(app.sql('SELECT tracking_no, cost_cents FROM labels WHERE order_id = 50017'), `${charge.tracking_no}|${charge.amount_cents}`);
  });

  test('preview a shipping history', async () => {
    await open('doubt?carrier=fedex');
    await link('Settle from a file').click();
    await inspect('history-upload');
    const rows = ['Reference,Tracking Number,Cost', `${reference(50018)},794953535001,6.00`, 'SO-1,794953535000,6.00'];
    await field('Shipping history').setInputFiles({ name: 'history.csv', mimeType: 'text/csv', buffer: Buffer.from(rows.join('\r\n')) });
    await button('Preview').click();
    for (const text of ['wrong check digit', 'Not in the file', 'The row has no Waybill reference']) await see(text);
    await inspect('history-preview');
    await field('What did you check?').fill('Shipping history');
    await button('Settle the confirmed orders').click();
    await see('Select or confirm at least one order');
  });

  test('retry the rest together, with one charge each', async () => {
    await open('doubt');
    await field('Select all').check();
    await field('Decision').selectOption('not_bought_try_again');
    await field('What did you check?').fill('Support confirmed the outage');
    await button('Review selected').click();
    await see('you may pay twice');
    await inspect('settle-review');
    await button('Settle 2 orders').click();
    await see('No orders are in doubt');
    for (const order of ['50018', '50019']) {
      await search(order);
      await reloadUntil('fedex sold a label');
      assert.equal((await app.charges(reference(order))).length, 1);
    }
  });

  test('cancel an order and void a label', async () => {
    await search('50021');
    await button('Cancel order').click();
    await field('Reason').fill('Ordered twice');
    await button('Confirm cancellation').click();
    for (const text of ['Order cancelled.', 'Ordered twice', 'cancelled on request']) await see(text);
    assert.equal(app.sql('SELECT end_reason FROM label_intents WHERE order_id = 50021'), 'cancelled');
    await search('#1042');
    await button('Void label').click();
    await field('Reason').fill('Repacked');
    await button('Confirm void').click();
    await see('must not be shipped.');
    await reloadUntil('sim voided the label');
  });

  test('close the day with one manifest', async () => {
    app.sql('UPDATE labels SET held = true WHERE order_id = 50006');
    await link('End of day').click();
    for (const text of ['On hold: 1', 'waiting for a label']) await see(text);
    await page.getByRole('button', { name: 'Create manifest for sim' }).click();
    await inspect('manifest-confirm');
    await button('Confirm manifest').filter({ visible: true }).dblclick();
    await see('Open form 1');
    await inspect('manifest');
    assert.match(await download(link('Download form 1')), /^%PDF/);
    assert.equal(app.sql('SELECT count(*) FROM manifests'), '2', "the sample's and this one");
    await link('End of day').first().click();
    await inspect('manifests-created');
    await search('50007');
    await link('View manifest').waitFor();
  });

  test('void unused labels', async () => {
    app.sql('UPDATE labels SET held = true WHERE order_id = 49101');
    await link('Unused labels').click();
    await see('3 unused labels');
    await field('Select all').check();
    await inspect('unused');
    await button('Void selected').click();
    await field('Reason').fill('Never packed');
    await button('Confirm void').click();
    await see('Requested the void of 2 labels.');
    await search('49103');
    await reloadUntil(/usps voided the label|Void sent to usps/);
    await see('Not scanned yet');
    await inspect('order-unused');
  });

  test('find a parcel that needs attention', async () => {
    await open('orders?view=stalled');
    await see('49203');
    await open('orders?view=exceptions');
    await inspect('orders-exceptions');
    await page.getByRole('link', { name: '49202' }).click();
    await see('Notice Left');
    await inspect('order-tracking');
  });

  test('pause and resume an account by keyboard', async () => {
    for (const [action, paused] of [['Pause', 't'], ['Resume', 'f']]) {
      await open('');
      await tabTo(button(`${action} sim`));
      await page.keyboard.press('Enter');
      await tabTo(field('Reason'));
      await page.keyboard.type(MARKUP);
      if (action === 'Pause') await inspect('pause');
      await page.keyboard.press('Enter');
      await see(`${action}d sim.`);
      assert.equal(app.sql("SELECT paused_by IS NOT NULL FROM carrier_accounts WHERE carrier = 'sim'"), paused);
    }
  });

  test('repeated searches are one entry of the timeline', async () => {
    await app.fail('reset_before_charge');
    await app.order({
      order_id: 'SO-2002', parcel_no: 1, carrier: 'ups', service: '03', weight_g: 900, dimensions_mm: { length: 300, width: 200, height: 100 },
      ship_to: { name: 'Lee Lost', street1: '12 Elm Street', city: 'Portland', state: 'OR', postal_code: '97205', country: 'US' },
    });
    await search('#so-2002');
    await reloadUntil(/^\d+ times$/);
    await link('Review the evidence').click();
    for (const text of ['A search at ups found no label', 'ground, 900 g']) await see(text);
    assert.equal(await page.getByText('does not prove that no label was sold').count(), 1);
    await inspect('settle-searching');
  });

  test('redeliver a webhook', async () => {
    await open('webhooks');
    await button('Redeliver').first().click();
    await see('Queued 1 event');
  });

  test('create an API key, see it once and revoke it', async () => {
    await link('API keys').click();
    await link('Create key').click();
    await page.getByRole('combobox', { name: 'Caller' }).fill('packer');
    await page.getByRole('checkbox', { name: /^labels:read/ }).check();
    await inspect('key-form');
    await button('Create key').dblclick();
    const key = await copy(button('Copy API key'));
    await inspect('key-secret');
    const status = async () => (await fetch(new URL('/v1/labels?order_id=1', app.url), { headers: { Authorization: `Bearer ${key}` } })).status;
    assert.equal(await status(), 200);
    await page.reload();
    await see('no second key was created');
    assert.ok(!(await page.content()).includes(key));
    assert.equal(app.sql("SELECT count(*) FROM api_keys WHERE caller_id = 'packer'"), '1');
    assert.equal(app.sql("SELECT scopes FROM api_keys WHERE caller_id = 'packer'"), '{labels:read}');
    assert.ok(!app.logs().includes(key.slice(-38)), 'no log has the secret');
    await page.getByRole('button', { name: /^Revoke key \w+ of packer$/ }).click();
    await field('Reason').fill('Trial ended');
    await inspect('key-revoke');
    await button('Revoke key').click();
    await see('Revoked the API key');
    assert.equal(app.sql("SELECT revoked_at IS NOT NULL FROM api_keys WHERE caller_id = 'packer'"), 't');
  });

  test('create a webhook endpoint, test it and disable it', async (t) => {
    const receiver = await startReceiver();
    t.after(receiver.stop);
    await link('Webhooks').click();
    await link('Create endpoint').click();
    assert.equal(await field('Send the events of the caller').inputValue(), '');
    await field('Send the events of the caller').selectOption({ index: 1 });
    await field('URL').fill(`http://[::1]:${receiver.port}/events`);
    await button('Create endpoint').click();
    await see("Add ::1/128 to the workers' WAYBILL_WEBHOOK_NETWORKS");
    await inspect('endpoint-form');
    const host = `127.0.0.1:${receiver.port}`;
    await field('URL').fill(`http://${host}/events`);
    await button('Create endpoint').click();
    const secret = await copy(button('Copy Signing secret'));
    await page.evaluate(() => dispatchEvent(new PageTransitionEvent('pagehide')));
    assert.ok(!(await page.content()).includes(secret), 'the Back button cannot show the secret');
    await link('Done').click();
    const name = `${host} (${app.sql(`SELECT right(endpoint_id::text, 6) FROM webhook_endpoints WHERE url = 'http://${host}/events'`)})`;
    await button(`Send test to ${name}`).click();
    await see('The endpoint accepted the test event.');
    const [{ headers, body }] = receiver.requests;
    const signature = createHmac('sha256', Buffer.from(secret.slice('whsec_'.length), 'base64'))
      .update(`${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`).digest('base64');
    assert.equal(headers['webhook-signature'], `v1,${signature}`);
    assert.ok(!app.logs().includes(secret), 'no log has the secret');
    await button(`Disable ${name}`).click();
    await field('Reason').fill('Trial ended');
    await inspect('endpoint-disable');
    await button('Disable endpoint').click();
    await button(`Enable ${name}`).click();

    receiver.status = 410;
    await button(`Send test to ${name}`).click();
    await page.getByRole('alert').getByText('The test event was not delivered. Refused, HTTP 410.').waitFor();
    await inspect('endpoint-test-failed');
    await open('');
    await reloadUntil(`${name} was disabled by a 410 response.`);
    await inspect('overview-endpoint-gone');
    await link('View endpoint').click();
    await see('because it responded with 410 Gone');
    await inspect('endpoint-gone');
    await button(`Keep disabled ${name}`).click();
    await field('Reason').fill('Receiver retired');
    await button('Keep disabled').click();
    await see("by an admin's decision");
    await link('Audit log').click();
    await see('The endpoint responded with 410 Gone');
    await inspect('audit-endpoint-gone');
  });

  test('sign in through OIDC', async () => {
    await signInWithOIDC('visitor', '');
    await see('is in no group');
    await inspect('refused');
    await open('');
    await inspect('sign-in');
    await signInWithOIDC('it', 'keys');
    await link('Create key').waitFor();
    await signInWithOIDC('payables', 'orders?q=50003');
    for (const text of ['payables@example.com', 'Order 50003', 'Only operators can see label images']) await see(text);
    assert.doesNotMatch(await page.content(), /King Street|Sample Importer/);
    assert.equal(await link('API keys').count(), 0);
  });

  test('upload an invoice', async () => {
    await open('uploads');
    await inspect('upload');
    await upload('notes.csv', 'not,an\ninvoice,file\n');
    await see("Waybill does not know this file's format");
    await link('Choose another file').click();
    const day = app.sql('SELECT max(as_of) FROM reconcile_runs');
    await upload('extra.csv', INVOICE_HEADER
      + `EXTRA-1,${day},sim,SIM-1,USD,1,freight,SIM404,,${day},"${MARKUP.replaceAll('"', '""')}",1250.40,1250.40\n`);
    await see(MARKUP);
    await inspect('upload-preview');
    assert.equal(app.sql("SELECT count(*) FROM invoices WHERE invoice_no = 'EXTRA-1'"), '0');
    await button('Import as shown').click();
    await see('Imported 1 line from extra.csv.');
    await see('1,250.40');
    assert.equal(app.sql("SELECT count(*) FROM console_uploads WHERE name = 'extra.csv'"), '0');
    await button('Export accruals').click();
    assert.match(await download(button('Download')), /^as_of,carrier/, 'with the defaults, although fedex has had no run');
  });

  test('dispute a finding, export it and acknowledge the rest', async () => {
    await open('findings');
    await page.locator('form tbody a').first().click();
    await see(MARKUP);
    await field('Decision').selectOption('dispute');
    await page.getByRole('textbox', { name: 'Note' }).fill('Claim 4711');
    await button('Save').click();
    await see('Updated 1 finding.');
    await inspect('finding');
    await open('findings?state=disputed&carrier=sim');
    assert.match(await download(link('Export CSV')), /^.*\n.*SIM404.*\n$/);
    await link('Dispute file').click();
    await inspect('disputes');
    await button('Create dispute file').click();
    await see('Created the dispute file');
    assert.match(await download(link('Download')), /SIM404/);
    await open('findings');
    await field('Select all').check();
    await field('Decision').selectOption('ack');
    await page.getByRole('textbox', { name: 'Note' }).fill('Too small to claim');
    await button('Apply to selected').click();
    await see('No findings match');
  });

  test('from an unknown file through disputes, credits and payment to a month that is closed twice', async () => {
    const month = lastMonth();
    const tracking = app.sql('SELECT tracking_no FROM labels WHERE order_id = 50020');
    app.sql(`UPDATE labels SET bought_at = '${month}-05 12:00Z', cost_cents = 3000 WHERE order_id = 50020`);
    await open('uploads');
    await upload('FX-1.csv', `Doc,Issued,Consignment,Item,Due\nFX-1,${month}-10,${tracking},Ground,42.00\nFX-1,${month}-10,,Weekly pickup,15.00\n`);
    await link('Map columns').click();
    const columns = { Doc: 'invoice_no', Issued: 'invoice_date', Consignment: 'tracking_no', Item: 'kind', Due: 'amount' };
    for (const [heading, role] of Object.entries(columns)) await page.getByLabel(heading, { exact: true }).selectOption(role);
    await page.getByRole('combobox', { name: /^Account/ }).selectOption('fedex');
    await field('Currency code').fill('USD');
    await button('Preview').click();
    await page.getByLabel('Ground', { exact: true }).selectOption('freight');
    await page.getByLabel('Weekly pickup', { exact: true }).selectOption('invoice_level');
    await inspect('upload-columns');
    await button('Preview').click();
    await see('Totals by charge');
    await inspect('upload-mapped');
    await button('Import as shown').click();
    await see('Imported 2 lines from FX-1.csv. The column map was saved');
    await link('FX-1').click();
    assert.match(await textOf(page.locator('#balance')), /Total 57.00 USD .* 12.00 USD Approved 45.00 USD .* To pay 45.00 USD/);
    await inspect('invoice');
    assert.match(await download(link('Export lines')), /Weekly pickup,15.00,USD/);

    await decideGroup('Prices above the quote', 'dispute', '1 finding');
    await page.getByRole('row', { name: 'Weekly pickup' }).getByRole('link', { name: 'Dispute' }).click();
    await field('Amount before tax').fill('5.00');
    await field('Reason').fill('The driver missed a pickup');
    await inspect('charge');
    await button('Dispute charge').click();
    await see('The charge is disputed, and 5.00 USD is withheld.');
    await open('disputes?carrier=fedex');
    await inspect('disputes-created');
    assert.match(await download(link('Download')), /^.*\n.*,FX-1,.*,12.00,USD,.*,disputed,.*\n.*,FX-1,.*,5.00,USD,.*,disputed,.*\n$/);
    await link('Overview').click();
    assert.match(await textOf(page.getByRole('row', { name: 'fedex 2 disputed findings' })), /17.00 USD Oldest: 0 days 17.00 USD/);
    await inspect('overview-disputes');

    // The first credit names its parcel, and is allocated automatically. The second is a lump sum for both claims.
    await importInvoice('FX-2', `${month}-15`, [['service_credit', tracking, 'Refund', -800]]);
    await importInvoice('FX-3', `${month}-20`, [['service_credit', '', 'Billing adjustment', -900]]);
    await open('findings?state=disputed&carrier=fedex');
    await see('Partly credited');
    await inspect('findings-credited');
    await page.getByRole('row', { name: 'Partly credited' }).getByRole('link').first().click();
    await see('9.00 USD on invoice FX-3 is unallocated.');
    await inspect('finding-credited');
    await link('Credits').click();
    await inspect('credits');
    await link(`Credit of ${month}-20`).click();
    assert.deepEqual(await field(/^Amount for/).evaluateAll((inputs) => inputs.map((input) => input.value).sort()), ['4.00', '5.00']);
    await field('Reason').fill('Claims 4712 and 4713');
    await inspect('credit');
    await button('Allocate').dblclick();
    await see('The credit is now fully allocated.');
    await inspect('credit-allocated');
    await link('Disputes').click();
    assert.match(await textOf(page.getByRole('row', { name: 'fedex No open disputes' })), /0.00 USD – – – – 17.00 USD 0.00 USD/);

    await link('Invoices').click();
    await link('FX-1').click();
    assert.equal(await field('Amount in USD').inputValue(), '40.00');
    await field('Amount in USD').fill('400.00');
    await field('Paid on').fill(`${month}-25`);
    await field('Payment reference').fill(MARKUP);
    await button('Record payment').click();
    await see('has 40.00 USD left to pay');
    await inspect('invoice-overpayment');
    await field('Record 400.00 USD although').check();
    await button('Record payment').click();
    await see('Recorded a payment of 400.00 USD.');
    await button(`Reverse payment ${MARKUP}`).click();
    await field('Reason').fill('One zero too many');
    await inspect('payment-reversal');
    await button('Confirm reversal').click();
    await see('Reversed the payment of 400.00 USD.');
    await field('Paid on').fill(`${month}-25`);
    await field('Payment reference').fill('BANK-77');
    await button('Record payment').dblclick();
    await see('Recorded a payment of 40.00 USD.');
    assert.match(await textOf(page.locator('#balance')), /Approved 57.00 USD .* 17.00 USD Less paid 40.00 USD To pay 0.00 USD/);
    await inspect('invoice-paid');
    await link('Invoices').click();
    await inspect('invoices-paid');
    assert.match(await download(link('Export CSV')), /,FX-1,.*,57.00,0.00,57.00,40.00,17.00,0.00,settled/);

    await link('Months').click();
    await button('Preview').click();
    await inspect('month-preview');
    await page.getByRole('button', { name: /^Close \w+ \d{4}$/ }).click();
    await see('Only the latest closed month can be reopened.');
    await field('I have checked the figures').check();
    await inspect('month-confirm');
    await button('Close month').click();
    await see('These figures are frozen.');
    await inspect('month');
    const first = await download(link('Download journal'));
    assert.deepEqual(fedexBalances(first), { freight: 3000, fees: 1000, payable: 0, cash: -4000 });
    await button('Export options').click();
    await inspect('month-export');
    await field('Show each invoice and payment').check();
    assert.match(await download(button('Download')), /,FX-1,/);
    await page.keyboard.press('Escape');
    await button('Reopen').click();
    await field('Reason').fill('An invoice was missing');
    await inspect('month-reopen');
    await button('Reopen month').click();
    await see('Reopened months');
    await inspect('months-reopened');
    await importInvoice('FX-4', `${month}-27`, [['invoice_level', '', 'Saturday pickup', 300]]);
    await link('Months').click();
    await button('Preview').click();
    await page.getByRole('button', { name: /^Close \w+ \d{4}$/ }).click();
    await field('I have checked the figures').check();
    await button('Close month').click();
    await see('The month was reopened.');
    assert.deepEqual(fedexBalances(await download(link('Download journal'))), { freight: 3000, fees: 1300, payable: -300, cash: -4000 });
    await link('Months').click();
    assert.equal(await download(page.getByRole('link', { name: 'Download revision 1' })), first);
    await inspect('months-closed');
  });

  test('withdraw a file, which then stays withdrawn', async () => {
    const mistake = () => importInvoice('FX-9', app.sql('SELECT max(as_of) FROM reconcile_runs'), [['invoice_level', '', 'Not ours', 900]]);
    await mistake();
    await link('FX-9').click();
    await link('Withdraw').click();
    await field('Reason').fill('Belongs to another company');
    await button('Withdraw file').click();
    await see('FX-9.csv is now withdrawn.');
    await inspect('file');
    await mistake();
    await see('stays withdrawn');
    assert.equal(await link('FX-9').count(), 0);
    await link('Files').click();
    await inspect('files');
    await link('FX-9.csv').click();
    await field('Reason').fill('It is ours');
    await button('Restore file').click();
    await see('FX-9.csv is now restored.');
  });

  test('import payments and clear a difference', async () => {
    const day = app.sql('SELECT max(as_of) FROM reconcile_runs');
    await importInvoice('FX-10', day, [['invoice_level', '', 'Weekly pickup', 10000]]);
    await importInvoice('FX-11', day, [['invoice_level', '', 'Weekly pickup', 900]]);
    await link('Payments').click();
    await link('Import payments').click();
    await inspect('payments-upload');
    const preview = async (rows) => {
      await field('Payments file').setInputFiles({ name: 'bank.csv', mimeType: 'text/csv', buffer: Buffer.from(`invoice_no,amount,date,reference\n${rows}`) });
      await button('Preview').click();
    };
    await preview(`FX-99,98.00,${day},ACH 8841\n`);
    await see('1 row to correct');
    await inspect('payments-problems');
    await link('Choose another file').click();
    await preview(`FX-10,98.00,${day},ACH 8841\nFX-11,9.50,${day},ACH 8841\n`);
    await field('Record the amounts that exceed').check();
    await inspect('payments-preview');
    await button('Import as shown').click();
    await see('Imported 2 rows: 2 new');
    await inspect('payments');
    assert.match(await download(link('Export CSV')), /\nFX-10,98.00,.*,ACH 8841,fedex,/);

    await link('FX-10').click();
    await link('Clear a difference').click();
    await field('Amount in USD').fill('1.50');
    await field('Reason').fill('Settlement discount');
    await inspect('invoice-difference');
    await button('Clear difference').click();
    await see('Cleared a difference of 1.50 USD.');

    app.sql("UPDATE invoice_totals SET prepaid = true WHERE invoice_no IN ('FX-1', 'FX-2', 'FX-10')");
    await open('prepaid');
    await inspect('prepaid');
  });

  test("open a run's own report", async () => {
    await link('Runs').click();
    await link('Open report').first().click();
    await page.getByText('Downloads:').waitFor();
    assert.equal(await page.evaluate(() => window.origin), 'null', 'the report is sandboxed');
    assert.notEqual(await page.evaluate(() => getComputedStyle(document.body).margin), '8px', 'its styles apply');
    assert.match(await download(link('exceptions.csv').last()), /^finding_id,/);
    assert.match(await download(link('exceptions.xlsx').last()), /^PK/);
  });

  test('the audit log has every decision', async () => {
    await open('audit');
    for (const text of ['Settled as bought', 'Cancelled order', 'Requested void', 'Resumed account', 'Redelivered webhook', 'Imported invoice file', MARKUP]) await see(text);
    for (const text of ['Recorded payment', 'Reversed payment', 'Closed month', 'Withdrew invoice file', 'Restored invoice file']) await see(text);
    for (const text of ['Created API key', 'Revoked API key', 'Created webhook endpoint', 'Disabled webhook endpoint']) await see(text);
    assert.match(await page.getByRole('row', { name: 'Claim 4711' }).innerText(), /Disputed finding[^]*payables@example.com/);
    await inspect('full-audit');
    await button('Sign out').click();
    await see('Continue with single sign-on');
  });

  // This comes last, because its decisions fill the first pages of the audit log.
  test('clear an invoice of 5,000 parcels in five decisions', async () => {
    await signIn(app);
    await importInvoice('FX-WEEK', app.sql("SELECT (now() AT TIME ZONE 'UTC')::date"), shipWeek(5000));
    await link('FX-WEEK').click();
    assert.equal(await textOf(page.locator('#totals')), 'Quoted 60,000.00 USD Billed 66,302.40 USD Difference 6,302.40 USD');
    assert.match(await textOf(page.locator('#causes tbody')), /^ ?Residential address 615 0.00 USD 2,250.90 USD .* weight or size 155 0.00 USD 1,054.00 USD 240.00 USD in one finding/);
    await inspect('invoice-causes');
    const invoice = page.url();
    await link('337.50 USD in one finding').click();
    await inspect('finding-parcels');
    await open('findings?invoice=FX-WEEK');
    await button('Decide all').click();
    assert.match(await textOf(page.getByRole('dialog')), /237 findings, 6,302.40 USD .* Billing errors, fedex: 5 findings, 60.00 USD/);
    await inspect('findings-groups');

    await page.goto(invoice);
    await decideGroup('Billed without a matching label', 'ack', '150 findings');
    await decideGroup("Carrier's corrections", 'ack', '76 findings');
    await decideGroup('Small differences on many parcels', 'dispute', '1 finding');
    await decideGroup('Prices above the quote', 'dispute', '5 findings');
    await decideGroup('Billing errors', 'dispute', '5 findings');
    await see('Nothing on this invoice needs review');
    assert.match(await textOf(page.locator('#balance')), / 492.50 USD Approved 65,809.90 USD/);
    await open('disputes?carrier=fedex');
    await inspect('disputes-parcels');
    assert.equal((await download(link('Download'))).match(/,FX-WEEK,2/g).length, 11);
    assert.equal((await download(link('Parcels of invoice FX-WEEK'))).match(/,Surcharge: Demand,12.00,0.45,/g).length, 750);
  });
});

// A warehouse's day in the console, with 1,200 labels.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startWaybill } from './stack.js';
import { button, closeBrowser, download, field, inspect, link, page, problems, reloadUntil, search, see, signIn } from './visitor.js';

const [HELD, REPLACED, VOIDED, SCANNED, CORRECTED, CANCELLED] = [40, 80, 41, 20, 2001, 2002];
const ACCOUNTS = { 0: { carrier: 'fedex', service: 'FEDEX_GROUND' }, 20: { carrier: 'usps', service: 'USPS_GROUND_ADVANTAGE' } };
const EXPORT = {
  ship_to: { name: 'Importer', street1: '40 King Street', city: 'Toronto', state: 'ON', postal_code: 'M5H 1H1', country: 'CA', phone: '4165550100' },
  customs: {
    contents: 'merchandise', currency: 'USD', export_filing: { exemption: '30.36' },
    items: [{ description: 'Cotton jumper', quantity: 2, unit_value_cents: 4000, net_weight_g: 560, hs_code: '6110.20', origin: 'PT' }],
  },
};

const order = (n, street1 = '12 Elm Street') => ({
  shop: 'day', order_id: `D-${n}`, parcel_no: 1, service: 'ground', label_format: 'zpl', ...ACCOUNTS[n % 40],
  weight: { value: 3, unit: 'lb' }, dimensions: { length: 10, width: 8, height: 4, unit: 'in' },
  ship_to: { name: `Buyer ${n}`, street1, city: 'Portland', state: 'OR', postal_code: '97205', country: 'US', phone: '5035550100', email: `buyer${n}@example.com` },
});

async function confirm(action, confirmation, notice) {
  await button(action).click();
  await field('Reason').fill('The customer called');
  await button(confirmation).click();
  await see(notice);
}

async function decide(n, ...steps) {
  await search(`D-${n}`);
  await confirm(...steps);
}

async function createManifest(account) {
  await link('End of day').first().click();
  await page.getByRole('button', { name: new RegExp(`Create manifest for ${account}, \\d`) }).last().click();
  await button('Confirm manifest').filter({ visible: true }).click();
}

test('a supervisor and a support desk work through a day', async (t) => {
  const app = await startWaybill(['--sample']);
  t.after(() => Promise.all([closeBrowser(), app.stop()]));
  const trackingNos = new Map();
  const buy = (first, last) => Promise.all(Array.from({ length: 16 }, async (_, lane) => {
    for (let n = first + lane; n <= last; n += 16) trackingNos.set(n, (await app.order(order(n), 25)).tracking_no);
  }));
  const ordersIn = (file) => [...trackingNos].filter(([, trackingNo]) => file.includes(trackingNo)).map(([n]) => n);
  const files = [];
  async function printWave() {
    await page.goto(`${app.url}/orders?shop=day`);
    await link('Print the next labels').click();
    await button('Create wave').click();
    files.push(await download(button('Download wave')));
  }

  // The carrier refuses two addresses. The application corrects one, and the supervisor cancels the other.
  await buy(1, 520);
  for (const n of [CORRECTED, CANCELLED]) await app.order(order(n, 'Undeliverable Street'), 25);
  await signIn({ url: app.url, key: app.createKey('supervisor', 'operator') });
  await inspect('day-overview');
  await page.getByRole('listitem').filter({ hasText: '3 parcels without a label' }).getByRole('link').click(); // One is the sample's.
  for (const text of [`D-${CORRECTED}`, `D-${CANCELLED}`, /The carrier refused the order\. \w+/]) await see(text);
  await inspect('day-no-label');
  trackingNos.set(CORRECTED, (await app.order({ ...order(CORRECTED), label_version: 2 }, 25)).tracking_no);
  await decide(CANCELLED, 'Cancel order', 'Confirm cancellation', 'Order cancelled.');
  await link('Overview').click();
  await see('1 parcel without a label');

  await decide(HELD, 'Hold label', 'Confirm hold', 'The label is on hold.');
  await decide(REPLACED, 'Hold label', 'Confirm hold', 'The label is on hold.');
  trackingNos.set(REPLACED, (await app.order({ ...order(REPLACED), label_version: 2 }, 25)).tracking_no);
  await decide(VOIDED, 'Void label', 'Confirm void', 'Void requested.');
  await Promise.all([buy(521, 1020), printWave()]);
  await Promise.all([buy(1021, 1150), printWave()]);

  // The paper jams at the second wave's label 491.
  await search(await page.locator('tbody code').nth(489).innerText());
  await link('Reprint the wave after this label').click();
  await see('The reprint has 10 pages');
  const again = await download(button('Reprint the rest'));
  assert.ok(files[1].endsWith(again));
  assert.equal(ordersIn(again).length, 10);

  // FedEx closes the whole day, so the replaced label must be voided and the other holds released first.
  // The replacement has inherited its hold.
  await createManifest('fedex');
  for (const text of ['Stopped labels would go on this manifest', 'The customer called']) await see(text);
  await inspect('day-holds');
  await link('Void the label').click();
  await confirm('Void label', 'Confirm void', 'Void requested.');
  await createManifest('fedex');
  for (const n of [HELD, REPLACED]) await field(`Select order D-${n}`).check();
  await field('Reason').fill('The customer confirmed');
  await button('Release selected').click();
  for (const text of ['Released 2 labels.', 'not printed yet']) await see(text);
  await inspect('day-end');
  await buy(1151, 1198);
  trackingNos.set(1199, (await app.order({ ...order(1199), ...EXPORT }, 25)).tracking_no);
  await link('Print labels').click();
  await inspect('day-queue');
  await printWave();
  assert.match(await download(button('Download forms')), /^%PDF/);
  await inspect('day-wave');
  await link('Print the next labels').click();
  await see('No labels are waiting for a wave');

  assert.equal(new Set(trackingNos.values()).size, 1200);
  assert.deepEqual(files.map((file) => ordersIn(file).length), [500, 500, 199]);
  assert.deepEqual(files.flatMap(ordersIn).sort(), [...trackingNos.keys()].filter((n) => n !== VOIDED).sort(), 'every shippable label is in exactly one wave');
  assert.ok(ordersIn(files[2]).includes(HELD));

  // The simulator's numbers do not have USPS's format, so the scanned label has a real one for this step.
  const renumber = (trackingNo) => app.sql(`UPDATE labels SET tracking_no = '${trackingNo}' WHERE order_text = 'D-${SCANNED}'`);
  renumber('9400111899223197428497');
  await search('420972059400111899223197428497');
  renumber(trackingNos.get(SCANNED));
  for (const text of [`Order D-${SCANNED}`, 'wave 1', '3 lb (1,361 g), 10 × 8 × 4 in']) await see(text);
  await inspect('day-order');

  // An account has two ship dates if the test runs across its midnight.
  for (const account of ['fedex', 'usps', 'sim']) {
    const remaining = () => app.sql(`
      SELECT count(*) FROM labels WHERE shop = 'day' AND carrier = '${account}' AND void_state = 'none'
        AND label_id NOT IN (SELECT label_id FROM manifest_labels WHERE form_no IS NOT NULL)`);
    for (let i = 0; i < 2 && remaining() !== '0'; i++) {
      await createManifest(account);
      await see('Open form 1');
    }
    assert.equal(remaining(), '0', account);
  }

  // Two corrected labels are printed and then voided. Their boxes must be pulled, and the first labels wait for the supervisor.
  await buy(3001, 3002);
  const corrections = await Promise.all([3001, 3002].map((n) => app.order({ ...order(n), label_version: 2 }, 25)));
  await printWave();
  for (const label of corrections) {
    await search(label.tracking_no);
    await confirm('Void label', 'Confirm void', 'Void requested.');
  }
  await link('Overview').click();
  await see('2 parcels waiting for confirmation');
  await inspect('day-stopped-overview');
  await page.getByRole('listitem').filter({ hasText: '2 parcels to pull' }).getByRole('link').click();
  assert.deepEqual((await page.locator('#to_pull code').allInnerTexts()).sort(), corrections.map((label) => label.tracking_no).sort());
  await inspect('day-stopped');
  for (const [list, action, notice] of [['#to_pull', 'Mark as pulled', '2 labels marked as pulled.'], ['#unconfirmed', 'Confirm selected', '2 labels confirmed.']]) {
    await page.locator(list).getByLabel('Select all').check();
    await button(action).click();
    await see(notice);
    assert.equal(await page.locator(list).count(), 0);
  }
  await printWave();
  assert.deepEqual(ordersIn(files.at(-1)).sort(), [3001, 3002]);

  // The carrier refuses two voids. The cancelled parcel stays stopped, and the other waits for the supervisor.
  await app.refuseVoids();
  await buy(3003, 3003);
  await printWave();
  await buy(3004, 3004);
  await search('D-3003');
  await button('Cancel order').click();
  await see('If the carrier refuses, the order stays cancelled');
  await inspect('day-cancel');
  await field('Reason').fill('The customer called');
  await button('Confirm cancellation').click();
  await see('Order cancelled. Keep its parcel back.');
  await decide(3004, 'Void label', 'Confirm void', 'Void requested.');
  for (const n of [3003, 3004]) {
    await search(`D-${n}`);
    await reloadUntil('refused the void');
  }
  await link('End of day').first().click();
  assert.deepEqual(await page.locator('#to_pull code').allInnerTexts(), [trackingNos.get(3003)]);
  assert.deepEqual(await page.locator('#unconfirmed code').allInnerTexts(), [trackingNos.get(3004)]);
  await inspect('day-refused');
  await page.goto(`${app.url}/orders?shop=day`);
  await link('Print the next labels').click();
  await see('No labels are waiting for a wave');

  // Both roles see on the first screen whether each parcel may ship.
  await buy(3005, 3005);
  for (const role of ['support', 'operator']) {
    await signIn({ url: app.url, key: app.createKey(`first-screen-${role}`, role) });
    for (const [n, name, tone, text] of [
      [3004, 'refused', 'warn', 'Keep this parcel back'], [3003, 'cancelled', 'bad', 'Do not ship this parcel'], [3005, 'ordinary', 'good', 'This parcel may ship'],
    ]) {
      await search(trackingNos.get(n));
      for (const [width, height] of [[1366, 768], [820, 1180], [390, 664]]) {
        await page.setViewportSize({ width, height });
        const verdict = page.locator(`#verdict.${tone}`).filter({ hasText: text });
        const box = await verdict.boundingBox();
        assert.ok(box.y >= 0 && box.y + box.height <= height, `${name} for ${role} at ${width}px`);
        if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${width}-first-screen-${name}-${role}.png` });
      }
      if (name === 'ordinary') assert.equal(await page.locator('main :is(.warn, .bad)').filter({ visible: true }).count(), 0);
    }
  }

  // The cancelled parcel leaves anyway.
  app.sql(`
    INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, rank, state, scan_recorded_at)
    SELECT label_id, carrier, caller_id, now(), now(), 1, 'scanned', now() FROM labels WHERE tracking_no = '${trackingNos.get(3003)}'
    ON CONFLICT (label_id) DO UPDATE SET state = 'scanned', scan_recorded_at = now()`);
  await page.goto(app.url);
  await page.getByRole('listitem').filter({ hasText: '1 parcel stopped, but scanned' }).getByRole('link').click();
  assert.deepEqual(await page.locator('#left code').allInnerTexts(), [trackingNos.get(3003)]);
  await inspect('day-left');
  await page.locator('#left').getByLabel('Select all').check();
  await button('Acknowledge selected').click();
  await see('1 label acknowledged.');
  assert.equal(await page.locator('#left').count(), 0);

  await signIn({ url: app.url, key: app.createKey('desk', 'support') });
  await search(`Buyer${SCANNED}@example.com`);
  await link(`D-${SCANNED}`).click();
  for (const text of [`Order D-${SCANNED}`, '12 Elm Street', '5035550100']) await see(text);
  assert.match(await link('Track at the carrier').getAttribute('href'), new RegExp(`^https://tools\\.usps\\.com/.*${trackingNos.get(SCANNED)}`));
  assert.equal(await page.locator('main form').count() + await page.getByText(/invoice/i).count(), 0);
  await inspect('day-support');
  assert.equal((await page.goto(`${app.url}/invoices`)).status(), 403);
  await inspect('day-refusal');
  assert.deepEqual(problems, []);
});

test('every box gets one label, and a stopped parcel stays stopped', async (t) => {
  const app = await startWaybill(['--sample']);
  t.after(() => Promise.all([closeBrowser(), app.stop()]));
  const fedex = (n, more) => app.order({ ...order(n), ...ACCOUNTS[0], ...more }, 25);
  const { weight, dimensions } = order(1);
  const first = await fedex(1);
  const shipment = await fedex(2, { weight: undefined, dimensions: undefined, pieces: Array(3).fill({ weight, dimensions }) });
  const [held, voided, last, archived] = [await fedex(3), await fedex(4), await fedex(5), await fedex(6)];
  const boxes = [first, ...shipment.pieces, held, voided, last, archived].map((box) => box.tracking_no);
  const pagesOf = (file) => file.split('^XZ').map((zpl) => boxes.findLast((trackingNo) => zpl.includes(trackingNo))).filter(Boolean);
  await app.fetchLabel(archived);
  await signIn({ url: app.url, key: app.createKey('supervisor', 'operator') });
  const queue = `${app.url}/waves?shop=DAY`;
  await page.goto(queue);
  await reloadUntil('Fetched by an application');
  await inspect('boxes-queue');
  await button('Create wave').click();
  assert.deepEqual(pagesOf(await download(button('Download wave'))), boxes.slice(0, 7));
  await see('This wave has been printed.');

  // The paper jams after the shipment's first piece. Two later labels are stopped before the reprint.
  await decide(3, 'Hold label', 'Confirm hold', 'The label is on hold.');
  await decide(4, 'Void label', 'Confirm void', 'Void requested.');
  await search(boxes[1]);
  await inspect('boxes-scanned');
  await link('Reprint the wave after piece 1').first().click();
  await inspect('boxes-jam');
  assert.deepEqual(pagesOf(await download(button('Reprint the rest'))), [boxes[2], boxes[3], last.tracking_no]);
  await see('2 labels must stay back');
  await decide(3, 'Release hold', 'Confirm release', 'Released 1 label.');
  await page.goto(queue);
  await link('Wave 1').first().click();
  assert.deepEqual(pagesOf(await download(button('Download wave'))), [held.tracking_no]);
  await page.goto(queue);
  await button('Create wave of fetched labels').click();
  assert.deepEqual(pagesOf(await download(button('Download wave'))), [archived.tracking_no]);

  // A cancellation finds that its parcel has left. The carrier refuses the void of another, which was on hold.
  await app.scan((await app.order(order(20), 25)).tracking_no);
  await decide(20, 'Cancel order', 'Confirm cancellation', 'Order cancelled.');
  await reloadUntil(/This parcel has left, although it was stopped|voided the label/);
  await see('This parcel has left, although it was stopped.');
  await app.refuseVoids();
  await decide(3, 'Hold label', 'Confirm hold', 'The label is on hold.');
  await decide(3, 'Cancel order', 'Confirm cancellation', 'Order cancelled.');
  await reloadUntil('refused the void');
  await fedex(1, { label_version: 2 });
  await createManifest('fedex');
  for (const text of ['2 labels at fedex must not ship', 'Void the label', 'The carrier has not voided it.']) await see(text);
  await inspect('boxes-stopped');
  await button('Create the manifest with 2 stopped labels').click();
  await see('Open form 1');
  assert.deepEqual((await page.locator('#stopped code').allInnerTexts()).sort(), [first.tracking_no, held.tracking_no].sort());
  await inspect('boxes-manifest');

  // The application stops a whole order, and then sends its customer a return label.
  await app.order(order(7), 25);
  await app.stopOrder(order(7));
  const sendBack = await app.order({ ...order(7), label_version: 2, return: true, ship_from: order(7).ship_to, ship_to: order(6).ship_to }, 25);
  await search(sendBack.tracking_no);
  for (const text of ['has stopped this whole order', /^Return$/]) await see(text);
  await inspect('boxes-order-stopped');
  assert.deepEqual(problems, []);
});

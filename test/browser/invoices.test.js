// Pages of invoices that need a database without the sample's findings.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startWaybill } from './stack.js';
import { button, closeBrowser, field, inspect, link, page, problems, see, signIn } from './visitor.js';

// Imports an invoice whose lines are "kind,tracking number,description,amount".
async function importInvoice(number, day, total, lines) {
  const text = 'invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,description,amount,invoice_total\n' +
    lines.map((line, i) => `${number},${day},sim,SIM-1,USD,${i + 1},${line},${total}\n`).join('');
  await link('Invoices').click();
  await link('Upload invoice').click();
  await field('Invoice file').setInputFiles({ name: `${number}.csv`, mimeType: 'text/csv', buffer: Buffer.from(text) });
  await button('Preview').click();
  await button('Import as shown').click();
  await see(`from ${number}.csv`);
}

test('charges that are withheld together, a replaced claim and an invoice from the future', async (t) => {
  const app = await startWaybill([]);
  t.after(() => Promise.all([closeBrowser(), app.stop()]));
  const [today, later] = [0, 5].map((days) => app.sql(`SELECT (now() AT TIME ZONE 'UTC')::date + ${days}`));
  await signIn(app);
  await importInvoice('D1', today, '12574.00', [
    'freight,INBOUND77,Ground,120.00', 'duty,INBOUND77,Duty,12345.00', 'import_tax,INBOUND77,Import VAT,100.00', 'invoice_level,,Weekly pickup,9.00',
  ]);
  await importInvoice('D2', later, '12.34', ['invoice_level,,Weekly pickup,12.34']);
  await see('Not counted yet');
  await link('D1').click();
  await link('Export lines').waitFor();
  assert.equal(await page.locator('#lines .badge.warn').count(), 3);
  for (const [action, amount, submit] of [['Dispute', '3.33', 'Dispute charge'], ['Change the claim', '5.33', 'Replace claim']]) {
    await page.locator('#lines').getByRole('link', { name: action + ':' }).click();
    await field('Amount before tax').fill(amount);
    await field('Reason').fill(`Missed pickups for ${amount}`);
    await inspect('charge-replaced');
    await button(submit).click();
    await see(`${amount} USD is withheld.`);
    await link('D1').click();
  }
  await field('Amount in USD').fill('12574.00');
  await field('Payment reference').fill('TRF-20');
  await button('Record payment').click();
  await see('Plus withheld but paid');
  await inspect('invoice-withheld-together');
  await link('Invoices').click();
  await inspect('invoices-later');
  assert.deepEqual(problems, []);
});

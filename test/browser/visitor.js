// Drives one console user's browser.
import { readFileSync } from 'node:fs';
import axe from 'axe-core';
import { startBrowser } from './stack.js';

let browser;
export let page;

// Script errors, overflows and accessibility violations. A test requires this list to be empty.
export const problems = [];

export const button = (name) => page.getByRole('button', { name, exact: true });
export const link = (name) => page.getByRole('link', { name, exact: true });
export const field = (name) => page.getByLabel(name).filter({ visible: true });
export const see = (text) => page.getByText(text).filter({ visible: true }).first().waitFor();

export async function closeBrowser() {
  await browser?.close();
  browser = page = undefined;
}

export async function newVisitor(timezoneId = 'UTC') {
  await page?.context().close();
  const permissions = ['clipboard-read', 'clipboard-write'];
  page = await (await (browser ??= await startBrowser()).newContext({ viewport: { width: 1360, height: 860 }, timezoneId, permissions })).newPage();
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => /Content Security Policy/i.test(message.text()) && problems.push(message.text()));
}

export async function signIn({ url, key }, timezoneId) {
  await newVisitor(timezoneId);
  await page.goto(url);
  await field('API key').fill(key);
  await button('Sign in').click();
  await button('Sign out').waitFor();
}

export async function search(text) {
  await page.waitForLoadState();
  await page.keyboard.press('/');
  await page.keyboard.type(text);
  await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')]);
}

export async function reloadUntil(text) {
  for (let i = 0; i < 300 && !(await page.getByText(text).count()); i++) await page.reload();
  await see(text);
}

export async function download(target) {
  const [file] = await Promise.all([page.waitForEvent('download'), target.click()]);
  return readFileSync(await file.path(), 'utf8');
}

// Returns the amounts that take more than one line. It runs in the page.
function brokenAmounts() {
  const [texts, range, broken] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), document.createRange(), []];
  while (texts.nextNode()) {
    for (const { 0: amount, index } of texts.currentNode.data.matchAll(/\d[\d,.]*\u00a0[A-Z]{3}/g)) {
      range.setStart(texts.currentNode, index);
      range.setEnd(texts.currentNode, index + amount.length);
      if (new Set([...range.getClientRects()].map((box) => box.top)).size > 1) broken.push(amount);
    }
  }
  return broken;
}

// Checks that the page fits a phone, two tablets and a desktop, and that axe-core finds nothing serious on the first and last.
export async function inspect(name) {
  await page.waitForLoadState();
  await page.evaluate(axe.source);
  for (const width of [390, 768, 820, 1366]) {
    await page.setViewportSize({ width, height: 860 });
    const overflows = await page.evaluate(() => [...document.querySelectorAll('html, .card')].some((e) => e.scrollWidth > e.clientWidth + 1));
    if (await page.evaluate(() => document.querySelector('.topbar p')?.offsetHeight > 40)) problems.push(`${name}: the user's name wraps`);
    for (const amount of await page.evaluate(brokenAmounts)) problems.push(`${name} breaks ${amount} at ${width}px`);
    if (overflows) problems.push(`${name} overflows at ${width}px`);
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${width}-${name}.png`, fullPage: true });
    if (width === 390 || width === 1366) await checkAccessibility(`${name} at ${width}px`);
  }
}

export async function checkAccessibility(name) {
  const { violations } = await page.evaluate(() => window.axe.run({ iframes: false, preload: false, resultTypes: ['violations'] }));
  for (const { id, impact, nodes } of violations) {
    if (['serious', 'critical'].includes(impact)) problems.push(`${name}: ${id}: ${nodes[0].html}`);
  }
}

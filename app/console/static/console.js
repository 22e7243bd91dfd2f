// Conveniences only: every decision can be made without JavaScript.
const REFRESH_MS = 30_000;
const COPIED_MS = 2000;
const DOWNLOAD_MS = 60_000;
const POLL_MS = 200;
const localTime = new Intl.DateTimeFormat(undefined, {
  year: 'numeric', month: 'short', day: 'numeric',
  hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23', timeZoneName: 'short',
});

// The server needs the zone for charts, date filters and due dates.
document.cookie = `waybill_zone=${localTime.resolvedOptions().timeZone}; Path=/console; Max-Age=31536000; SameSite=Lax`;

function showLocalTimes(root) {
  for (const time of root.querySelectorAll('time')) {
    time.title = time.textContent;
    time.textContent = localTime.format(new Date(time.dateTime));
  }
}
showLocalTimes(document);

for (const all of document.querySelectorAll('[data-all]')) {
  const items = [...all.form.querySelectorAll('[name=item]')];
  const update = (event) => {
    if (event?.target === all) items.forEach((item) => { item.checked = all.checked; });
    const selected = items.filter((item) => item.checked).length;
    all.checked = selected > 0 && selected === items.length;
    all.indeterminate = selected > 0 && !all.checked;
    all.form.querySelector('[data-count]').textContent = `${selected} selected`;
    all.form.querySelector('.bulk button').disabled = selected === 0;
  };
  all.form.addEventListener('change', update);
  update();
}

for (const toggle of document.querySelectorAll('[data-filters]')) {
  const fields = [...toggle.nextElementSibling.querySelectorAll('select, input:not([type=hidden])')];
  const active = fields.filter((field) => (field.options ? field.selectedIndex > 0 : field.value)).length;
  if (active) toggle.append(` (${active})`);
  toggle.addEventListener('click', () => { toggle.ariaExpanded = String(toggle.ariaExpanded === 'false'); });
}

// The listener is on the window, because a refresh replaces the overview's buttons.
addEventListener('click', async ({ target }) => {
  const button = target.closest('[data-copy]');
  if (!button) return;
  const value = button.previousElementSibling;
  try {
    await navigator.clipboard.writeText(value.textContent);
    button.dataset.copied = 'Copied';
  } catch { // The browser refused access to the clipboard.
    getSelection().selectAllChildren(value);
    button.dataset.copied = 'Press Ctrl+C';
  }
  const announcement = document.querySelector('[data-announce]');
  announcement.textContent = button.dataset.copied;
  setTimeout(() => {
    delete button.dataset.copied;
    announcement.textContent = '';
  }, COPIED_MS);
});

// A browser may keep a page in memory for its Back button, even if the page must not be stored.
addEventListener('pagehide', () => document.querySelector('[data-secret]')?.replaceChildren('It is no longer shown.'));

document.querySelector('[data-limit]')?.addEventListener('change', ({ target }) => {
  const tooLarge = target.files[0]?.size > Number(target.dataset.limit);
  target.setCustomValidity(tooLarge ? `This file is too large. ${target.dataset.advice}` : '');
});

document.querySelector('[data-back]')?.addEventListener('click', () => history.back());

// A print leaves its page open, so the parts that describe it are fetched again. Reloading would close the print dialog.
async function showPrint() {
  const url = document.querySelector('[data-printed]:not([data-printed=""])')?.dataset.printed ?? location.href;
  const response = await fetch(url).catch(() => null);
  if (!response?.ok) return;
  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  showLocalTimes(page);
  for (const part of document.querySelectorAll('[data-printed]')) part.replaceWith(page.getElementById(part.id) ?? part);
  history.replaceState(null, '', url);
}

// A browser does not tell a page about a download, so the server changes a cookie when it has recorded one.
let downloadTimer;
function awaitDownload() {
  const lastPrint = () => document.cookie.match(/waybill_printed=([^;]*)/)?.[1];
  const before = lastPrint();
  const deadline = Date.now() + DOWNLOAD_MS;
  clearInterval(downloadTimer);
  downloadTimer = setInterval(() => {
    const recorded = lastPrint() && lastPrint() !== before;
    if (recorded || Date.now() > deadline) clearInterval(downloadTimer);
    if (recorded) showPrint();
  }, POLL_MS);
}

// The server records the print first. If it refuses, submitting the form shows the reason.
addEventListener('click', async ({ target }) => {
  if (!target.matches('[data-print]')) return;
  const { form } = target;
  const response = await fetch(form.action, { method: 'POST', body: new URLSearchParams(new FormData(form)) }).catch(() => null);
  if (!response?.ok) return form.submit();
  showPrint();
  const label = document.getElementById('label');
  if (label.contentWindow) return label.contentWindow.print();
  label.classList.add('printing');
  addEventListener('afterprint', () => label.classList.remove('printing'), { once: true });
  print();
});

// The server ignores a second submission. Not sending it keeps the first one's result on screen.
// A download leaves the page open, so it may be repeated.
addEventListener('submit', (event) => {
  if (event.target.matches('[data-download]')) document.querySelector('[data-downloaded]')?.removeAttribute('hidden');
  if (event.target.matches('[data-download]') && document.querySelector('[data-printed]')) awaitDownload();
  if (event.target.method !== 'post' || event.target.matches('[data-download]')) return;
  if (event.target.ariaBusy) event.preventDefault();
  event.target.ariaBusy = 'true';
});
addEventListener('pageshow', () => {
  for (const form of document.forms) form.ariaBusy = null;
});

// A preview or a close can take minutes. Its form shows the current step until the next page arrives.
const progress = document.querySelector('[data-progress]');
let progressTimer;
async function showProgress() {
  const response = await fetch('/console/months/progress').catch(() => null);
  const step = response?.ok && !response.redirected && await response.text();
  if (step) progress.textContent = step;
  progress.hidden = false;
}
progress?.form.addEventListener('submit', () => {
  progress.textContent = 'Evaluating…';
  clearInterval(progressTimer);
  progressTimer = setInterval(showProgress, 2000);
});
addEventListener('pagehide', () => {
  clearInterval(progressTimer);
  if (progress) progress.hidden = true;
});

addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target.matches('input, textarea, select')) return;
  event.preventDefault();
  document.querySelector('[type=search]')?.select();
});

const live = document.querySelector('[data-refresh]');
const inUse = () => live.querySelector(':focus-visible, :popover-open');

async function refresh() {
  if (document.hidden || inUse()) return;
  try {
    const response = await fetch(location.href);
    if (response.redirected) return location.reload();
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    const next = page.querySelector('[data-refresh]');
    if (response.ok && !next) return location.reload(); // The page has reached its final state.
    showLocalTimes(next);
    if (!inUse()) live.replaceChildren(...next.children);
  } catch {
    live.querySelector('[data-stale]').hidden = false;
  }
}
if (live) setInterval(refresh, Number(live.dataset.refresh) || REFRESH_MS);

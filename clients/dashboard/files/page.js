// The dashboard works without this file. It adds shortcuts, copies commands, and refreshes the parts marked data-live.
const all = (what, from = document) => [...from.querySelectorAll(what)];
const one = (what, from = document) => from.querySelector(what);
const isTyping = () => /^(INPUT|SELECT|TEXTAREA)$/.test(document.activeElement.tagName) && !/checkbox|radio/.test(document.activeElement.type);
const isEdited = field => field.options ? [...field.options].some((option, i) => option.selected !== option.defaultSelected && (i > 0 || !option.selected))
  : field.value !== field.defaultValue;
const timeoutMs = 6000;
let isGoing = false;

addEventListener("keydown", press => {
  if (press.ctrlKey || press.metaKey || press.altKey || isTyping() || one("dialog[open]")) return;
  const rows = all("[data-rows] tr, [data-rows] > li").filter(row => one("a, input", row));
  const at = rows.findIndex(row => row.contains(document.activeElement));
  const step = to => { const row = rows[Math.max(0, Math.min(rows.length - 1, to))]; row && (one("a.name", row) ?? one("a, input", row)).focus(); };
  const place = isGoing ? press.key : undefined;
  isGoing = press.key === "g";
  if (place) one(`.side a[data-key="${place}"]`)?.click();
  else if (press.key === "/") one("#find")?.focus();
  else if (press.key === "?") one("#keys")?.showModal();
  else if (press.key === "j") step(at + 1);
  else if (press.key === "k") step(at - 1);
  else if (press.key === "x" && at >= 0) one("input[type=checkbox]", rows[at])?.click();
  else return;
  press.preventDefault();
});

addEventListener("click", click => {
  const copy = click.target.closest("[data-copy]");
  if (copy) {
    navigator.clipboard?.writeText(one("code", copy.parentElement).textContent);
    const text = copy.textContent;
    copy.textContent = "Copied";
    setTimeout(() => copy.textContent = text, 1500);
  }
  if (click.target.closest("[data-keys]")) one("#keys").showModal();
  const close = click.target.closest("dialog:modal [data-close]");
  if (close) {
    click.preventDefault();
    close.closest("dialog").close();
  }
  const link = click.target.closest("a[data-ask]");
  if (link && !click.ctrlKey && !click.metaKey && !click.shiftKey && window.HTMLDialogElement) {
    click.preventDefault();
    ask(link.href);
  }
});

const read = async address =>
  new DOMParser().parseFromString(await (await fetch(address, { signal: AbortSignal.timeout(timeoutMs) })).text(), "text/html");

// A confirmation dialog is a separate page. This opens it as a modal over the current page.
async function ask(address) {
  const page = await read(address).catch(() => undefined);
  const question = page && one("#question", page);
  if (!question) return page && location.assign(address);
  question.removeAttribute("open");
  question.addEventListener("close", () => question.remove());
  document.body.append(question);
  question.showModal();
}

one(".side [aria-current]")?.scrollIntoView({ inline: "center", block: "nearest" });

// Updates a form's preview and validation errors while the user types.
let typing = 0;
addEventListener("input", input => {
  const form = input.target.form;
  if (!form || !one("#preview", form)) return;
  clearTimeout(typing);
  const mine = typing = setTimeout(async () => {
    const fields = new URLSearchParams(new FormData(form));
    fields.set("do", "look");
    const page = await read(`${form.action.split("?")[0]}?${fields}`);
    if (mine !== typing) return; // The response is for earlier input.
    for (const part of all("#preview, small[id]", form)) part.replaceWith(page.getElementById(part.id) ?? part);
  }, 400);
});

// Quotes a value for the shell. Times are entered in the dashboard's time zone.
const quote = text => /^[\w\-./:@%+=,]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
const valueOf = field => field.type !== "datetime-local" || !field.value ? field.value
  : new Date(field.value + (zones.value === "UTC" ? "Z" : "")).toISOString().replace(".000", "");

// Updates the count of selected rows, and the command that mirrors a form's fields.
addEventListener("change", change => {
  const isAll = change.target.matches("[data-all]");
  const bar = one(".chosen");
  if (bar && (isAll || change.target.closest("[data-rows]"))) {
    const boxes = all("[data-rows] input[form=chosen]");
    if (isAll) boxes.forEach(box => box.checked = change.target.checked);
    boxes.forEach(box => box.closest("tr").setAttribute("aria-selected", box.checked));
    const count = boxes.filter(box => box.checked).length;
    Object.assign(one("[data-all]") ?? {}, { checked: count === boxes.length, indeterminate: count % boxes.length > 0 });
    bar.hidden = count === 0;
    one("output", bar).textContent = count;
  }
  const form = change.target.closest("form[data-command]");
  if (form) {
    const words = all("[data-word]:checked", form).map(choice => choice.dataset.word).filter(Boolean);
    const fields = all("[data-option]", form);
    const isQuestion = form.closest("dialog");
    // A burst is a part of its rate.
    const settingOf = field => field.dataset.option.replace("burst", "rate");
    const changed = fields.filter(field => field.value !== field.defaultValue).map(settingOf);
    const options = fields.filter(field => field.value && (isQuestion || changed.includes(settingOf(field))))
      .flatMap(field => ("many" in field.dataset ? field.value.split(/[ ,]+/) : [valueOf(field)])
        .map(value => `${field.dataset.option} ${quote(value)}`.trim()));
    const unset = fields.filter(field => !isQuestion && field.defaultValue && !field.value && settingOf(field) === field.dataset.option)
      .map(field => `--unset ${field.dataset.option.slice(2)}`);
    one(".cmd code", form).textContent = [form.dataset.command, ...options, ...unset, ...words].filter(Boolean).join(" ");
  }
});

// Pages are rendered in the cookie's time zone, or in UTC without a cookie.
const zones = one("#zone") ?? document.createElement("select");
const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
const setZone = name => { document.cookie = `sched-zone=${name}; path=/; max-age=31536000; samesite=strict`; };
if (!document.cookie.includes("sched-zone=") && zone !== "UTC") {
  setZone(zone);
  if (document.cookie.includes("sched-zone=")) location.reload();
}
for (const name of [zone, "UTC"]) if (![...zones.options].some(option => option.value === name)) zones.add(new Option(name));
zones.addEventListener("change", () => { setZone(zones.value); location.reload(); });

// An arrow key changes a closed list at once, so a keyboard user confirms the choice with Enter.
const spaces = one("[data-go]");
let isBrowsing = false;
spaces?.addEventListener("keydown", press => {
  if (press.key === "Enter" && !spaces.selectedOptions[0].defaultSelected) location = spaces.value;
  isBrowsing = true;
  setTimeout(() => isBrowsing = false);
});
spaces?.addEventListener("change", () => { if (!isBrowsing) location = spaces.value; });

// A typed filter is trimmed. A filter from a link is not, because a name may end with a space.
one(".conditions")?.addEventListener("submit", submit => {
  for (const field of all("input:not([type])", submit.target).filter(isEdited)) field.value = field.value.trim();
});

// Continues a search until it has filled its page or ended, and keeps the rows that it has found.
async function scan(part) {
  for (let link; (link = one("a[data-more]", part));) {
    part.ariaBusy = "true";
    const rows = all("[data-found] > :not(.rest)", part);
    const page = await read(`${link.href.split("#")[0]}&shown=${rows.length}`).catch(() => undefined);
    const next = part.ariaBusy && page?.getElementById(part.id);
    if (!next) return part.ariaBusy = null;
    one("[data-found]", next)?.prepend(...rows);
    part.replaceWith(next);
    part = next;
  }
  if (!one("a[data-more]")) one("[data-searching]")?.replaceChildren("The search has finished.");
}
addEventListener("click", click => click.target.closest("[data-stop]")?.closest("[data-scan]").removeAttribute("aria-busy"));

// Patches an element in place, preserving focus, selection and scroll position. A button whose action has changed is
// replaced, so that the user cannot trigger the wrong action.
const keyOf = row => /^(TR|LI)$/.test(row.nodeName) ? one("a", row)?.href ?? one("strong", row)?.textContent : undefined;
const isOther = (part, next) => part.nodeName !== next.nodeName || part.nodeName === "BUTTON" && part.value !== next.value;
function renew(part, next) {
  if (part.isEqualNode(next)) return;
  if (isOther(part, next)) return part.replaceWith(next);
  if (part.nodeType !== Node.ELEMENT_NODE) {
    if (next.data.startsWith(part.data)) return part.appendData(next.data.slice(part.data.length));
    return part.data = next.data;
  }
  for (const name of part.getAttributeNames()) if (!next.hasAttribute(name)) part.removeAttribute(name);
  for (const { name, value } of next.attributes) part.setAttribute(name, value);
  const keys = new Set([...next.children].map(keyOf));
  for (const row of [...part.children]) if (!keys.has(keyOf(row))) row.remove();
  const rows = new Map([...part.children].map(row => [keyOf(row), row]));
  let at = part.firstChild;
  for (const child of [...next.childNodes]) {
    const key = keyOf(child);
    const same = key ? rows.get(key) : at && !keyOf(at) && !isOther(at, child) ? at : undefined;
    if (!same || same !== at) part.insertBefore(same ?? child, at);
    if (!same) continue;
    rows.delete(key);
    at = same.nextSibling;
    renew(same, child);
  }
  while (at) {
    const gone = at;
    at = at.nextSibling;
    gone.remove();
  }
}

// Output is appended. A user who has scrolled up keeps their position and sees a count of new lines.
const [log, unread] = [one(".log"), one("#unread")];
const isAtEnd = () => log.scrollTop > -8;
const placeOf = log => log && !isAtEnd() && { height: log.scrollHeight, lines: log.textContent.split("\n").length };
function goBack(place) {
  if (!place) return;
  log.scrollTop -= log.scrollHeight - place.height;
  const count = Number(unread.value) + log.textContent.split("\n").length - place.lines;
  unread.value = count;
  unread.textContent = `${count} new line${count === 1 ? "" : "s"} ↓`;
  unread.hidden = count <= 0;
}
log?.addEventListener("scroll", () => {
  if (isAtEnd()) [unread.value, unread.hidden] = [0, true];
});
unread?.addEventListener("click", () => log.scrollTop = 0);

// Refetches the page every second and patches its live parts. If the set of parts has changed, reloads the whole page
// once the user is idle.
let leftAt = -Infinity;
addEventListener("beforeunload", () => leftAt = performance.now());
const hasInput = () => all("form:is([method=post], :has([formmethod=post])) :is(input:not([type=checkbox], [type=radio]), textarea, select)").some(isEdited);
const isBusy = () => performance.now() - leftAt < timeoutMs || isTyping() || hasInput()
  || one("[data-rows] input:checked, dialog[open]") || !getSelection().isCollapsed;
const liveIds = page => all("[data-live]", page).map(part => part.id).join();

// A refresh reads less, so it may succeed where the page has failed. Avoid reloading such a page in a tight loop. A
// rejected page would be rejected again, so it is always read whole.
const pageStatus = performance.getEntriesByType("navigation")[0]?.responseStatus;
const [hasFailed, isRejected] = [pageStatus >= 500, pageStatus === 404 || pageStatus === 409];
function show(next) {
  const isWhole = liveIds(next) === liveIds(document);
  if (!isWhole && hasFailed && performance.now() < timeoutMs) return false;
  if (!isWhole && !isBusy()) location.reload();
  const focused = document.activeElement;
  const place = placeOf(log);
  document.body.className = next.body.className;
  if (one("#head[data-live]")) title = next.title;
  for (const part of all("[data-live]")) {
    const fresh = next.getElementById(part.id);
    if (fresh) renew(part, fresh);
    else part.hidden = true;
  }
  goBack(place);
  if (focused !== document.activeElement && focused.isConnected) focused.focus({ preventScroll: true });
  return isWhole;
}

// Stats are up to three seconds older than their request. Two clocks are checked: the monotonic clock stops during
// sleep, and the wall clock can be changed.
const pause = () => document.hidden ? 30000 : 1000;
let [asked, askedAt, isAnswered, tag, title, timer] = [0, performance.timeOrigin, true, "", document.title, 0];
function tellAge() {
  const age = Math.max(performance.now() - asked, Date.now() - askedAt);
  const isSilent = age > timeoutMs + (document.hidden ? pause() : 0);
  const time = age < 120000 ? `${Math.floor(age / 1000)} s` : `${Math.floor(age / 60000)} min`;
  document.body.classList.toggle("silent", isSilent);
  one("#silence span").textContent = isAnswered ? `${time} old` : `No response for ${time}`;
  document.title = isSilent ? "No response · Sched" : title;
}
async function refresh() {
  const [start, startAt] = [performance.now(), Date.now()];
  try {
    const headers = isRejected ? {} : { "Sched-Refresh": "1", "If-None-Match": tag };
    const answer = await fetch(location.href, { cache: "no-store", headers, signal: AbortSignal.timeout(timeoutMs) });
    const text = await answer.text();
    if (start < asked) return;
    if (answer.status === 401 && !hasInput()) return location.reload(); // The login has expired.
    if (answer.status === 401 || answer.status === 429 || answer.status >= 500) throw answer;
    const isWhole = answer.status === 304 || show(new DOMParser().parseFromString(text, "text/html"));
    [asked, askedAt, isAnswered, tag] = [start, startAt, true, isWhole ? answer.headers.get("ETag") : ""];
  } catch { [isAnswered, tag] = [false, ""]; }
  tellAge();
  clearTimeout(timer);
  timer = setTimeout(refresh, pause());
}
if (one("body:not([data-still]) [data-live]")) {
  refresh();
  setInterval(tellAge, 250);
  const wake = () => {
    tellAge();
    if (!document.hidden) refresh();
  };
  document.addEventListener("visibilitychange", wake);
  addEventListener("pageshow", page => page.persisted && wake());
}

// Disables the buttons while the node is unresponsive.
const isVain = event => document.body.classList.contains("silent") && !event.target.closest("[data-close], [method=dialog]");
addEventListener("submit", submit => isVain(submit) && submit.preventDefault(), true);
addEventListener("click", click => {
  if (!click.target.closest(".btn") || !isVain(click)) return;
  click.preventDefault();
  click.stopImmediatePropagation();
}, true);

// Forms are posted in the background, so that a double click posts once, a reload repeats nothing, and a rejected form
// keeps its input.
let isPosting = false;
addEventListener("submit", async submit => {
  const form = submit.target;
  const method = submit.submitter?.getAttribute("formmethod") ?? form.getAttribute("method");
  if (submit.defaultPrevented || method !== "post" || !form.closest("main, dialog")) return;
  submit.preventDefault();
  if (isPosting) return;
  isPosting = true;
  const error = await post(form, submit.submitter).catch(() => "The node did not respond. Check whether the change was made.");
  if (!error) return;
  isPosting = false;
  one("#rejection")?.remove();
  const note = Object.assign(document.createElement("p"), { id: "rejection", role: "alert", className: "rejection all", textContent: error });
  if (form.matches("dialog > *, .fields")) (submit.submitter?.closest("form > .acts") ?? form.lastElementChild).before(note);
  else one("#head").after(note);
  note.scrollIntoView({ block: "nearest" });
});

// Shows the result of a post, or returns why it was rejected. A browser may send it again if the connection breaks.
async function post(form, button) {
  const body = new URLSearchParams(new FormData(form, button));
  body.set("operation_id", crypto.getRandomValues(new Uint32Array(4)).join("-"));
  const answer = await fetch(form.getAttribute("action"), { method: "post", body, signal: AbortSignal.timeout(10 * timeoutMs) });
  const page = new DOMParser().parseFromString(await answer.text(), "text/html");
  if (answer.redirected && one("#head", page)) return location.assign(answer.url);
  if (answer.redirected) return "Your login has expired. Log in again in another tab, and then retry here.";
  if (!answer.ok) return one("#head h1 + p", page)?.textContent ?? `The request failed with HTTP status ${answer.status}.`;
  one("dialog:modal")?.close();
  one("main").replaceWith(one("main", page));
  document.title = title = page.title;
}
addEventListener("pageshow", () => isPosting = false);
one("[aria-invalid]")?.scrollIntoView({ block: "center" });
all("[data-scan]").forEach(scan);

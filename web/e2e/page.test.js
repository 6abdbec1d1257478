// The page in chromium, through each question of an operator, on a cluster with a token.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { after, afterEach, before, test } from 'node:test'
import { Cluster, until } from './cluster.js'

const cluster = new Cluster('page', 'a-token-for-this-test')
const jobs = {}
const addresses = []
let page

const open = (at) => page.goto(`${cluster.url}/#/${at}`)
const see = (text, within = 'body') => page.locator(within).filter({ hasText: text }).first().waitFor()
const press = (name) => page.getByRole('button', { name, exact: true }).first().click()
const shoot = (name) => cluster.shoot(page, name)
const cancel = (id) => cluster.api(`/weir/v1/jobs/${id}/cancel`, {})
const processorTime = async (devtools) => Math.round((await devtools.send('Performance.getMetrics')).metrics.find((m) => m.name === 'TaskDuration').value * 1000)

before(async () => {
  await cluster.start(8)
  jobs.turnover = await cluster.submit('turnover', 1, { password: 'not-for-the-screen' })
  jobs.ledger = await cluster.submit('ledger', 2)
  jobs.stalled = await cluster.submit('stalled')
  jobs.archive = await cluster.submit('archive', 1, { dir: cluster.dir })
  page = await cluster.browse()
  page.on('request', (r) => addresses.push(r.url()))
  await open('')
  await page.getByLabel('This cluster requires a token.').fill(cluster.token)
  await page.keyboard.press('Enter')
})
afterEach(() => assert.deepEqual(cluster.errors.splice(0), []))
after(() => cluster.close())

test('the first view is small', async (t) => {
  await see('turnover')
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Network.clearBrowserCache')
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' })
  await page.addInitScript(() => new MutationObserver(() => { if (document.querySelector('.answer')) window.shownAt ??= performance.now() }).observe(document, { childList: true, subtree: true }))
  await page.reload()
  await see('turnover')
  const [ms, bytes] = await page.evaluate(() => [window.shownAt, performance.getEntries().reduce((n, e) => n + (e.encodedBodySize ?? 0), 0)])
  t.diagnostic(`first view after ${Math.round(ms)} ms (${await processorTime(devtools)} ms of the processor), ${bytes} bytes; chromium ${cluster.browser.version()}`)
  assert(bytes > 10_000 && bytes < 150_000)
})

test('where did this one record go', async (t) => {
  await open(`jobs/${jobs.turnover}/trace`)
  await page.getByLabel('Key').fill('shop-7')
  await press('Trace the next record')
  await see(/took .* to its result/, '.answer')
  await see(/less the fee.*"shop-7".*accumulator.*end of its window.*committed with checkpoint/s, '.way')
  await shoot('trace')
  await page.getByLabel('Key').fill('')
  await page.getByLabel('Condition').fill('shop ~ img')
  await press('Trace the next record')
  await see('<img/src=x>', '.way')
  const printed = await cluster.cli('trace', jobs.turnover, '--key', 'shop-7')
  t.diagnostic(printed)
  assert.match(printed, /key +"shop-7".*state +accumulator: .* → .*committed with checkpoint/s)
})

test('why is there no result', async () => {
  await page.locator('.answer').click()
  await page.keyboard.press('/')
  await page.getByLabel('Find', { exact: true }).fill('stalled why')
  await page.keyboard.press('Enter')
  await see(/per shop waits because payments .* has sent nothing/, '.answer')
  await see('Mark silent splits as idle')
  await see(`weir stop ${jobs.stalled} --drain`)
  await shoot('why')
  assert.match(await cluster.cli('why', jobs.stalled), /held back by split .* has sent nothing/)
})

test('a query, and a job of SQL', async () => {
  assert(!addresses.some((a) => a.includes('codemirror')))
  await open('sql')
  await press('Run')
  await see('6 rows so far')
  await see('dice', 'aside')
  await shoot('sql')
  await page.getByLabel('Script').fill('SELECT x FROM nowhere')
  await page.keyboard.press('Control+Enter')
  await see('nowhere', '[role=alert]')
  await see(/^nowhere$/, '.editor .cm-lintRange-error')
  await see(/^SELECT$/, '.editor .keyword')
  await shoot('sql-error')
  const [download] = await Promise.all([page.waitForEvent('download'), press('Save')])
  assert.equal(fs.readFileSync(await download.path(), 'utf8'), 'SELECT x FROM nowhere')
  await page.locator('[type=file]').setInputFiles(cluster.file('mine.sql', 'SELECT 1 -- <b>mine'))
  await see('-- <b>mine', '.editor .comment')
  await page.getByLabel('Script').fill(`
    CREATE TABLE clicks (page INT, ts AS LOCALTIMESTAMP, WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen', 'rows-per-second' = '3000', 'fields.page.min' = '1', 'fields.page.max' = '4');
    CREATE TABLE counts (page INT, clicks BIGINT) WITH ('connector' = 'blackhole');
    INSERT INTO counts SELECT page, COUNT(*) FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '2' SECOND)) GROUP BY page, window_start, window_end`)
  await press('Run')
  const id = await page.locator('.said a').innerText()
  await press('Tables')
  await press('counts')
  await see('BIGINT', '.result')
  await shoot('sql-tables')
  await page.getByLabel('Script').fill('SELECT 1 FROM WHERE')
  await see(/^WHERE$/, '.editor .cm-lintRange-error') // without a run
  await page.getByLabel('Script').fill('')
  for (const [typed, offered] of [['SELECT * FROM clic', /^clicks$/], [' c WHERE c.pa', /^page$/], [' / 2 > CHAR_LENG', /^CHAR_LENGTH/i]]) {
    await page.keyboard.type(typed)
    await see(offered, '[role=option][aria-selected]')
    await until('the completion is accepted', async () => {
      await page.locator('[role=option][aria-selected]').click({ timeout: 1000 }).catch(() => {})
      return await page.locator('[role=option]').count() === 0
    })
  }
  await see(/^SELECT \* FROM clicks c WHERE c.page \/ 2 > CHAR_LENGTH$/i, '.cm-line')
  await page.keyboard.press('Control+a')
  await page.keyboard.type('(') // a bracket encloses the selection
  await see(/^\(SELECT .* CHAR_LENGTH\)$/i, '.cm-line')
  await open(`jobs/${id}?vertex=1`)
  await see(/It reads [23]\.\d k\/s/, '.answer') // rows, not batches
  await shoot('sql-job')
  await open(`jobs/${id}/why`)
  await see('window', 'td .sub')
  await open(`jobs/${id}/trace`)
  await page.getByLabel('Condition').fill('page = 3')
  await press('Trace the next record')
  await see(/took .* to its result/, '.answer')
  await shoot('sql-trace')
  await cancel(id)
})

test('what is the bottleneck', async () => {
  await open(`jobs/${jobs.ledger}`)
  await see(/store (is|has been) the bottleneck/, '.answer')
  await see(/Operator.*store.*Hot keys.*Share"shop-0".*Records written/, 'aside')
  await page.getByLabel('payments, backpressured').waitFor()
  await see(/latency \d/, '.facts')
  await see(/Records read per secondnow \d/)
  await shoot('job')
  await page.getByRole('link', { name: 'Profile' }).first().click()
  await press('Take a profile')
  await page.locator('.flame').waitFor()
  await shoot('profile')
  await open(`jobs/${jobs.ledger}/actors`)
  await page.getByRole('button', { name: /^balance/ }).first().click()
  await see(/Lane from.*payments.*Channel to.*latest/)
  await shoot('actors')
  await press('Hang for 5 s')
  await see('The fault was injected.')
})

test('with the keyboard alone', async () => {
  const focused = (selector) => page.locator(selector).and(page.locator(':focus'))
  const tabTo = async (selector) => { for (let n = 0; await focused(selector).count() === 0; n++) { assert(n < 100, selector); await page.keyboard.press('Tab') } }
  await open(`jobs/${jobs.ledger}`)
  for (const [opener, opened] of [['.graph a', 'aside'], ['text=Rescale…', '[role=dialog] input'], ['text=Stop…', '[role=dialog]']]) {
    await tabTo(opener)
    await page.keyboard.press('Enter')
    await focused(opened).waitFor()
    await page.keyboard.press('Escape')
    await focused(opener).waitFor()
  }
  await page.waitForResponse(/diagnosis/)
  await page.keyboard.press('/')
  await focused('dialog input').waitFor()
  for (const key of ['ArrowDown', 'ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key)
  await page.getByLabel('Script').waitFor()
})

test('a join of SQL, one of whose inputs has no data at all', async () => {
  fs.mkdirSync(cluster.dir + '/refunds')
  const id = await cluster.submit('sql', 2, { name: 'unrefunded', script: `
    CREATE TABLE orders (id INT, ts AS LOCALTIMESTAMP, WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen', 'rows-per-second' = '20', 'fields.id.min' = '1', 'fields.id.max' = '9');
    CREATE TABLE refunds (id INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'filesystem', 'path' = '${cluster.dir}/refunds', 'format' = 'json', 'source.monitor-interval' = '1s');
    CREATE TABLE kept (id INT) WITH ('connector' = 'blackhole');
    INSERT INTO kept SELECT o.id FROM orders o LEFT JOIN refunds r ON o.id = r.id AND r.ts BETWEEN o.ts AND o.ts + INTERVAL '5' SECOND` })
  await open(`jobs/${id}/why`)
  await see(/refunds.* has nothing to read/, '.answer')
  await shoot('join-why')
  await open(`jobs/${id}/trace`)
  await page.getByLabel('Key').fill('7')
  await press('Trace the next record')
  await see(/left: .*\[7,.*right: empty/, '.way')
  await shoot('join-trace')
  await cancel(id)
})

test('the script, the lineage and the edges of SQL jobs', async () => {
  fs.mkdirSync(cluster.dir + '/large')
  const large = `CREATE TABLE big_sales (city STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '${cluster.dir}/large',
      'format' = 'json', 'source.monitor-interval' = '1s');`
  const sales = `CREATE TABLE sales (n INT, city AS '<b>Oslo') WITH ('connector' = 'datagen', 'rows-per-second' = '20');`
  const first = await cluster.submit('sql', 1, { name: 'select', script: `${sales}${large}
    INSERT INTO big_sales SELECT city, n FROM sales WHERE n > 0` })
  const second = await cluster.submit('sql', 2, { name: 'count', script: `${sales}
    ${large}
    CREATE TABLE unused (n INT) WITH ('connector' = 'jdbc', 'password' = 'not-for-the-screen');
    CREATE TABLE totals (city STRING, n BIGINT) WITH ('connector' = 'blackhole');
    INSERT INTO totals SELECT s.city, COUNT(*) FROM big_sales b JOIN sales s ON b.n = s.n GROUP BY s.city` })
  await open(`jobs/${second}`)
  await see(/join of big_sales and sales.*aggregate by city.*write totals/, '.graph')
  await page.getByLabel('Sample edge 2').press('Enter')
  await see('"city":"<b>Oslo"', '.sample')
  await shoot('sample')
  await page.locator('.tabs').getByRole('link', { name: 'SQL' }).click()
  await see(/'password' = '\*+'[^]*INSERT INTO totals/, '.script')
  await shoot('job-sql')
  await page.getByRole('link', { name: 'totals', exact: true }).click()
  await see('2 jobs and 3 tables', '.answer')
  await shoot('lineage')
  await cancel(second)
  await see('No running job uses totals')
  await cancel(first)
})

test('the rows and the freshness of a materialized table', async () => {
  const sql = async (script) => assert.doesNotMatch(await (await fetch(cluster.url + '/weir/v1/sql', {
    method: 'POST', headers: { Authorization: 'Bearer ' + cluster.token, 'Content-Type': 'application/json' },
    body: JSON.stringify({ script }),
  })).text(), /"error"/)
  const name = '`by ``city```'
  await sql(`CREATE TABLE visits (n INT, city AS '<b>Oslo') WITH ('connector' = 'datagen', 'rows-per-second' = '20');
    CREATE MATERIALIZED TABLE ${name} FRESHNESS = INTERVAL '1' SECOND AS SELECT city, COUNT(*) AS visits FROM visits GROUP BY city`)
  await open('tables')
  await page.locator('table').getByRole('link', { name: 'by `city`' }).click()
  await see(/Freshness1\.0\ssRows as of.*\d.*Jobrunning.*<b>Oslo\d/is, '.materialized')
  await see(/<b>Oslo\d{3}/, '.materialized')
  await sql(`CREATE MATERIALIZED TABLE visits_of_all_cities_since_the_start AS SELECT SUM(visits) AS n FROM ${name}`)
  await see(/visits_of_all_cities_since_the_start/, '.graph') // it is downstream of the selected table, and has its whole name
  await shoot('materialized')
  await sql(`ALTER MATERIALIZED TABLE ${name} SUSPEND`)
  await see(/Jobcancel.*<b>Oslo\d/is, '.materialized')
  await sql(`DROP MATERIALIZED TABLE ${name} CASCADE; DROP TABLE visits`)
  await page.locator('.materialized').waitFor({ state: 'detached' })
})

test('a bounded job whose filter drops everything, and one that fails on a record', async () => {
  const sink = "CREATE TABLE sink (n INT) WITH ('connector' = 'blackhole');"
  const id = await cluster.submit('sql', 1, { name: 'backfill', script: `${sink}
    CREATE TABLE dice (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '100', 'number-of-rows' = '30000', 'fields.n.min' = '1', 'fields.n.max' = '6');
    INSERT INTO sink SELECT n FROM dice WHERE n > 6` })
  await open(`jobs/${id}/why`)
  await see(/filter on n has received records but emitted none/, '.answer')
  await see(/\d% read, about .* left/, '.jobhead .progress')
  await shoot('dead-end')
  await open('')
  await see(/\d% read/, 'td .progress')
  await shoot('progress')
  await cancel(id)

  const { id: failing } = await cluster.api('/weir/v1/jobs', { program: 'sql', params: { name: 'import', script: `${sink}
    CREATE TABLE customer_orders_of_the_last_quarter (amount STRING)
      WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '${cluster.file('orders.csv', '1\n2\nthree\n')}');
    INSERT INTO sink SELECT CAST(amount AS INT) FROM customer_orders_of_the_last_quarter` } })
  await open(`jobs/${failing}/failures`)
  await see(/orders.csv, line 3/, '.answer')
  await shoot('bad-record')
  assert(await page.locator('.pickl').evaluate((list) => list.scrollWidth <= list.clientWidth), 'the list runs into the details')
  await cancel(failing).catch(() => {}) // it may have failed for good
})

test('is it healthy, with a sink that fails', async () => {
  const full = cluster.file('full', '')
  await open('')
  for (const text of [/archive .*no space left/, /ledger is slowed down by store/, /stalled emits no result/]) await see(text, '.wrong li')
  await shoot('overview')
  fs.rmSync(full)
  await open(`jobs/${jobs.archive}/failures`)
  await see(/no space left.*The job recovered/, '.answer')
  await shoot('failing-sink')
  await open(`jobs/${jobs.archive}/logs?actor=1&level=WARN`)
  await see('no space left', '.log')
  await shoot('logs')
  await page.getByLabel('Actor').selectOption('0')
  await see('No line matches.')
  for (const id of [jobs.archive, jobs.ledger, jobs.stalled]) await cancel(id)
})

test('what failed, with a killed taskmanager', async () => {
  const { vertices } = await cluster.api('/weir/v1/jobs/' + jobs.turnover)
  cluster.nodes.findLast((n) => vertices.some((v) => v.subtasks[0].taskmanager === n.name)).child.kill('SIGKILL')
  await open(`jobs/${jobs.turnover}/failures`)
  await see('The job recovered', '.answer')
  await see('has failed', '.log')
  await shoot('failures')
  await open('')
  await see('1 node is down', '.answer')
  await page.getByLabel('turnover: checkpoint duration').waitFor()
  await shoot('node-gone')
  await page.getByTitle(cluster.nodes[0].name).click()
  await press('Take a profile')
  await see('of CPU time in', '.answer')
  await shoot('node')
})

test('savepoint, rescale, stop and restore', async () => {
  await open(`jobs/${jobs.turnover}/checkpoints?span=600`)
  await press('Savepoint')
  await see('The savepoint is')
  await see(/Sizenow \d/)
  await shoot('checkpoints')
  await press('Rescale…')
  await page.getByLabel('Parallelism', { exact: true }).fill('2')
  await press('Rescale')
  await see('The job now runs with parallelism 2.')
  await press('Stop…')
  await press('Stop with a savepoint')
  await press('Restore')
  await until('the restored job is shown', () => !page.url().includes(jobs.turnover))
  await see(/Running.*parallelism 2/, '.facts')
  await page.getByRole('link', { name: 'Settings' }).click()
  await see(/From savepoint.*password\*{6}/)
})

test('start a job with 200 vertices', async (t) => {
  await open('start?job=wide')
  await page.getByLabel('Parallelism').fill('1')
  await shoot('start')
  await press('Start wide')
  await see('Running', '.facts')
  await page.locator('.graph a').nth(200).waitFor()
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' })
  for (let i = 0; i < 5; i++) await page.waitForResponse(/diagnosis/)
  t.diagnostic(`an update takes ${await processorTime(devtools) / 5} ms of the processor`)
  await page.locator('.graph a').nth(150).press('Enter')
  await see(/It reads \d\.\d \/s/, '.answer') // once, not for each of its 20 branches
  await see('map-', 'aside')
  await shoot('wide')
})

test('the node is gone, and the token was in no address or log', async () => {
  cluster.nodes[0].child.kill('SIGKILL')
  await see('No answer from the node since')
  assert(![...addresses, fs.readFileSync(cluster.dir + '/node-0.log', 'utf8')].some((text) => text.includes(cluster.token)))
})

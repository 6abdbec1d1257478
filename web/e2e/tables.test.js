// A shop's materialized tables and pipeline in chromium, with pictures of each page. It needs Debian's PostgreSQL.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Cluster, until } from './cluster.js'
import { postgres } from './postgres.js'

const sources = {
  customers: ['name VARCHAR, city VARCHAR', "'customer ' || i, (ARRAY['Oslo', 'Lisbon', 'Kyoto', 'Lima', 'Accra'])[1 + i % 5]"],
  products: ['title VARCHAR, price INT', "'product ' || i, 3 * i"],
  orders: ['customer INT, product INT, quantity INT', '1 + i * i % 97, 1 + i % 30, 1 + i % 4'],
}
const tables = {
  order_lines: `SELECT o.id, c.name, c.city, p.title, o.quantity * p.price AS amount
FROM orders o JOIN customers c ON o.customer = c.id JOIN products p ON o.product = p.id`,
  revenue_by_city: 'SELECT city, COUNT(*) AS orders, SUM(amount) AS revenue\nFROM order_lines\nWHERE amount > 0\nGROUP BY city',
  top_cities: 'SELECT city, revenue FROM revenue_by_city ORDER BY revenue DESC LIMIT 3',
  revenue_by_product: 'SELECT title, SUM(amount) AS revenue FROM order_lines GROUP BY title',
  best_customers: 'SELECT name, MAX(amount) AS largest FROM order_lines GROUP BY name HAVING SUM(amount) > 500',
  large_orders: 'SELECT l.id, l.amount, r.revenue FROM order_lines l JOIN revenue_by_city r ON l.city = r.city WHERE l.amount > 300',
}
const plannersNames = /default_catalog|\$[a-z0-9]{6}|Calc\(|Sink\(|TableSourceScan/

test('an application of tables', async (t) => {
  const cluster = new Cluster('tables')
  t.after(() => cluster.close())
  const { port, sql: source } = await postgres(t)
  await cluster.start(4, {}, 1)
  const sql = (script) => cluster.cli('sql', '-e', script)
  const create = (name, query) => sql(`CREATE MATERIALIZED TABLE ${name} FRESHNESS = INTERVAL '2' SECOND AS ${query}`)
  for (const [name, [columns, values]] of Object.entries(sources)) {
    source(`CREATE TABLE ${name} (id INT PRIMARY KEY, ${columns}); INSERT INTO ${name} SELECT i, ${values} FROM generate_series(1, 200) i`)
    await sql(`CREATE TABLE ${name} (id INT, ${columns.replaceAll('VARCHAR', 'STRING')}, PRIMARY KEY (id) NOT ENFORCED) WITH (
      'connector' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'port' = '${port}', 'username' = 'weir', 'password' = 'not-for-the-screen',
      'database-name' = 'postgres', 'schema-name' = 'public', 'table-name' = '${name}', 'slot.name' = 'shop')`)
  }
  for (const [name, query] of Object.entries(tables)) await create(name, query)
  await cluster.cli('run', '--detached', cluster.file('archive.yaml', `
source: {type: postgres, hostname: 127.0.0.1, port: ${port}, username: weir, tables: postgres.public.orders, slot.name: archive}
sink: {type: jdbc, url: "jdbc:postgresql://127.0.0.1:${port}/postgres", username: weir}
route: [{source-table: public.orders, sink-table: archive.orders}]
pipeline: {name: archive}`))
  const job = JSON.parse(await cluster.cli('info', 'top_cities', '--json'))

  const page = await cluster.browse()
  const open = (at) => page.goto(`${cluster.url}/#/${at}`)
  const see = (text, within = 'main') => page.locator(within).filter({ hasText: text }).first().waitFor()
  const shoot = async (name) => {
    await cluster.shoot(page, name)
    assert.doesNotMatch(await page.locator('body').textContent(), plannersNames)
    assert.deepEqual(cluster.errors.splice(0), [])
  }

  await t.test('the list of tables, and one table', async () => {
    await open('tables')
    await see(/^revenue_by_cityRunningHealthy.*Blarge_orders, top_cities/, 'tr')
    await shoot('tables')
    await page.locator('a.row', { hasText: 'revenue_by_city' }).click()
    await see(/StateRunningLag.*Size\d.*Readsorder_linesRead bylarge_orders, top_cities.*GROUP BY.*Lisbon\d/s)
    await shoot('table')
  })

  await t.test('lineage has the pipeline', async () => {
    await open('lineage')
    await see(/order_lines.*public.orderssource.*archivepipeline.*archive.orderstarget/, '.graph')
    await shoot('lineage')
  })

  await t.test('the graph can be read, and the actors have its names', async () => {
    await open('jobs/' + job.id)
    await see(/copy of orders.*join of orders, customers and products/, '.graph')
    await shoot('graph')
    const pixels = await page.locator('.graph .nm').first().evaluate((e) => e.getScreenCTM().a * parseFloat(getComputedStyle(e).fontSize))
    assert(pixels > 11, `its names have ${pixels} pixels`)
    await open(`jobs/${job.id}/actors`)
    for (const v of job.vertices) await see(v.title, '.tree')
    await shoot('actors')
    assert(await page.locator('.tree').evaluate((e) => e.offsetWidth <= e.parentElement.clientWidth), 'its last column is cut off')
  })

  await t.test('a trace has the same names, and outcomes', async () => {
    await open(`jobs/${job.id}/trace`)
    await page.getByRole('button', { name: 'Trace the next record' }).click()
    await until('a row is traced', () => {
      source('INSERT INTO orders SELECT max(id) + 1, 1, 1, 1 FROM orders')
      return page.url().includes('trace=')
    })
    for (const text of [/^join of orders, customers and products/, /^filter on amount.* filtered/, /committed$/]) await see(text, '.way h3')
    await shoot('trace')
  })

  await t.test('a running query is listed and cancelled', async () => {
    const script = "SET 'execution.runtime-mode' = 'streaming'; CREATE TEMPORARY TABLE dice (n INT) WITH ('connector' = 'datagen', " +
      "'rows-per-second' = '1'); SELECT n, '<b>bold</b>' FROM dice"
    const init = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ script }) }
    const answer = fetch(cluster.url + '/weir/v1/sql', init).then((a) => a.text())
    await open('actors')
    await see("'<b>bold</b>'", 'td')
    await shoot('queries')
    await page.locator('tr', { hasText: 'dice' }).getByRole('button', { name: /^Cancel/ }).click()
    assert.match(await answer, /"error"/)
  })

  await t.test('the overview hides replaced versions', async () => {
    await open('')
    await see(/tables order_lines and 5 more.*Healthy.*\d cores/, 'tr')
    assert.doesNotMatch(await page.locator('main').textContent(), /Cancelled|Replaced/)
    await shoot('overview')
    await page.getByRole('button', { name: /Show \d+ replaced versions/ }).click()
    await page.locator('tr', { hasText: 'Replaced' }).first().getByRole('link').click()
    await page.getByRole('link', { name: 'Show the current version' }).click()
    await until('the current version is shown', () => page.url().includes(job.id))
  })

  await t.test('a table fails, and its name stays text', async () => {
    await create('`<i>unit prices`', 'SELECT id, 100 / quantity AS price FROM orders')
    source('UPDATE orders SET quantity = 0 WHERE id = 1')
    await open('')
    await see(/^<i>unit prices.*zero/i, '.wrong li')
    await shoot('overview-failed')
    await page.locator('.wrong li', { hasText: /^<i>unit/ }).getByRole('link', { name: 'Show the table' }).click()
    await see(/<i>unit prices.*StateFailed.*100 \/ .?quantity/s)
    await shoot('table-failed')
    await open('tables')
    await see(/^<i>unit pricesFailed/, 'tr')
    await shoot('tables-failed')
  })
})

// A pipeline file in chromium: it is submitted, stops a table, copies that again, and is cancelled. It needs Debian's PostgreSQL.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Cluster, until } from './cluster.js'
import { postgres } from './postgres.js'

test('a pipeline is operated from the web UI', async (t) => {
  const cluster = new Cluster('pipeline')
  t.after(() => cluster.close())
  const { port, sql } = await postgres(t)
  sql('CREATE TABLE items (id integer PRIMARY KEY, price numeric(4, 1)); INSERT INTO items VALUES (1, 1), (2, 2)')
  await cluster.start(1, {}, 1)
  const page = await cluster.browse()
  const see = (text, within = 'body') => page.locator(within).filter({ hasText: text }).first().waitFor()
  const press = (name) => page.getByRole('button', { name }).first().click()
  const copied = (sum) => until('the prices add up to ' + sum, () => sql('SELECT sum(price) FROM copied.items') === sum)
  const submit = async (sink) => {
    await page.getByLabel('The text of a pipeline file').fill(`
source: {type: postgres, hostname: 127.0.0.1, port: ${port}, username: weir, tables: postgres.public.items, slot.name: shop}
sink: {type: ${sink}, url: "jdbc:postgresql://127.0.0.1:${port}/postgres", username: weir}
route: [{source-table: public.items, sink-table: copied.items}]`)
    await press('Start the pipeline')
  }

  await page.goto(cluster.url + '/#/start?job=cdc-pipeline')
  await submit('doris')
  await see(/line 3.*'doris' is not supported/, '[role=alert]')
  await submit('jdbc')
  await see(/public.items→ copied.itemsFollowing2/i, 'table.pipeline')
  await copied('3.0')

  sql("ALTER TABLE items ADD colour text; UPDATE items SET price = 'NaN' WHERE id = 1")
  await see(/Stopped since.*column price.*colour/i, 'table.pipeline')
  sql('UPDATE items SET price = 5 WHERE id = 1')
  await press('Copy public.items again')
  await press('Copy it again')
  await see('Every table is copied.')
  await copied('7.0')

  await cluster.api(`/weir/v1/jobs/${/jobs\/([^/]+)/.exec(page.url())[1]}/cancel`, {})
  await see("pg_drop_replication_slot('shop')")
  assert.deepEqual(cluster.errors, [])
})

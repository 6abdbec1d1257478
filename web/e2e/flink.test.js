// Every page of Apache Flink's dashboard, served beside the API of a node. No request may fail, and no script.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { test } from 'node:test'
import { Cluster, root, until } from './cluster.js'

test("Flink's dashboard", async (t) => {
  const cluster = new Cluster('flink')
  t.after(() => cluster.close())
  await cluster.start(2)
  const id = await cluster.submit('turnover')
  const failing = await cluster.submit('archive', 1, { dir: cluster.dir })
  cluster.file('full', '')
  await until('the sink has failed', async () => (await cluster.api('/weir/v1/jobs/' + failing)).restarts > 0)
  await until('there is a checkpoint', async () => (await cluster.api(`/jobs/${id}/checkpoints`)).counts.completed > 0)
  await cluster.api(`/weir/v1/jobs/${failing}/cancel`, {})
  const { jid, vertices } = await cluster.api('/jobs/' + id)
  const ended = (await cluster.api('/jobs/' + failing)).jid
  await until('memory and processors of all nodes are known', async () =>
    (await cluster.api('/taskmanagers')).taskmanagers.every((m) => m.hardware.cpuCores > 0 && m.hardware.physicalMemory > 0))

  const page = await cluster.browse()
  const fileOf = (url) => `${root}/bin/flink-dashboard/web${url.pathname === '/' ? '/index.html' : url.pathname}`
  await page.route((url) => url.origin !== cluster.url, (r) => r.abort())
  await page.route((url) => fs.existsSync(fileOf(url)), (r) => r.fulfill({ path: fileOf(new URL(r.request().url())) }))
  page.on('response', (r) => r.status() >= 400 && cluster.errors.push(`${r.status()} ${r.url()}`))
  const visit = (at, text, more) => t.test(at, async () => {
    await page.goto('about:blank') // otherwise only the fragment changes, and the text and the timers of the last page are still there
    await page.goto(`${cluster.url}/#/${at}`)
    await page.locator('body').filter({ hasText: text }).waitFor()
    await more?.()
    await page.waitForTimeout(1000) // for the requests that follow the first
    await page.screenshot({ path: `${cluster.dir}/${at.replace(/\/[^/]{20,}/g, '').replaceAll('/', '-')}.png` })
    assert.deepEqual([...new Set(cluster.errors.splice(0))], [])
  })
  const allTabs = async () => { for (const tab of await page.locator('flink-job-checkpoints [role=tab]').all()) await tab.click() }

  const job = `job/running/${jid}`
  for (const at of ['overview', 'job/running', 'application/running', `application/running/${jid}/overview`, `application/running/${jid}/exceptions`]) await visit(at, 'turnover')
  for (const at of ['job/completed', 'application/completed', `job/completed/${ended}/overview`, `job/completed/${ended}/exceptions`]) await visit(at, 'archive')
  for (const at of ['overview', 'exceptions', 'dataskew', 'timeline', 'configuration']) await visit(`${job}/${at}`, 'turnover')
  await visit(job + '/checkpoints', 'Latest Completed Checkpoint', async () => {
    await allTabs()
    await page.getByRole('tab', { name: 'History' }).click()
    await page.locator('.ant-table-row-expand-icon:visible').first().click()
    await page.locator('flink-job-checkpoints-detail .ant-table-row-expand-icon:visible').first().click()
  })
  for (const at of ['detail', 'subtasks', 'taskmanagers', 'watermarks', 'accumulators', 'backpressure', 'metrics']) await visit(`${job}/overview/${vertices[1].id}/${at}`, 'per shop')
  await visit(`${job}/overview/${vertices[1].id}/flamegraph`, 'per shop', () => page.waitForResponse(/flamegraph\?/))
  await cluster.cli('rescale', id, '--parallelism', '2')
  await assert.rejects(cluster.cli('rescale', id, '--parallelism', '30000'))
  await visit(job + '/rescales', /COMPLETED.*per shop/s, async () => {
    for (const tab of await page.locator('flink-job-rescales [role=tab]').all()) await tab.click()
    await page.getByRole('tab', { name: 'History' }).click()
    await page.locator('.ant-table-row-expand-icon:visible').last().click()
  })
  const { name } = cluster.nodes[2]
  await visit('task-manager', name)
  for (const at of ['metrics', 'logs', 'stdout', 'log-list', 'thread-dump', 'profiler']) await visit(`task-manager/${name}/${at}`, name)
  for (const at of ['metrics', 'config', 'logs', 'stdout', 'log', 'thread-dump', 'profiler']) await visit('job-manager/' + at, 'Thread Dump')
  await visit('submit', 'Uploaded Jars')
})

// A Flink job jar is uploaded and started in chromium.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { after, test } from 'node:test'
import { Cluster, root, until } from './cluster.js'

const cluster = new Cluster('jars')
after(() => cluster.close())

test('a jar is uploaded, refused with a wrong class, and run', async () => {
  process.env.FLINK_LIB_DIR = root + '/bin/jars/flink2/sdk'
  await cluster.start(1, {}, 1)
  const page = await cluster.browse()
  await page.goto(cluster.url + '/#/start')
  await page.locator('[type=file]').setInputFiles(root + '/bin/jars/flink2/test.jar')
  await page.getByRole('link', { name: /test\.jar/ }).click()
  const start = async (name) => {
    await page.locator('[name="param.class"]').fill(name)
    await page.locator('[name="param.arguments"]').fill(`file "${cluster.dir}/two words"`)
    await page.getByRole('button', { name: /^Start / }).click()
  }
  await start('Missing')
  await page.getByRole('alert').filter({ hasText: 'the jar has no class Missing' }).waitFor()
  await start('Limits')
  await page.waitForURL(/#\/jobs\//)
  await until('the job has finished', async () => (await cluster.api('/overview'))['jobs-finished'] === 1)
  assert.equal(fs.readFileSync(cluster.dir + '/two words', 'utf8'), '5050')
  assert.deepEqual(cluster.errors, [])
})

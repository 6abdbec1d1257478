// Records per CPU-second of one job on three nodes that run at the same time, so that they share the machine's noise: one is left alone,
// one traces, and one is watched in every way. The collector is a fake that drops what it gets.
// Watching costs a fixed time each second, so it weighs more the less of a core a node gets.
import { once } from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from './cluster.js'

const rounds = 5
const seconds = 15

const collector = http.createServer((r, w) => r.resume().on('end', () => w.end())).listen(0, '127.0.0.1')
await once(collector, 'listening')
const otlp = (prefix) => ({ [prefix + '.factory.class']: 'otel', [prefix + '.exporter.protocol']: 'HTTP', [prefix + '.exporter.endpoint']: 'http://127.0.0.1:' + collector.address().port })
const traced = { 'weir.trace.every': 10_000, ...otlp('traces.reporter.t') }
const kinds = [['alone', {}], ['traced', traced], ['watched', { ...traced, ...otlp('metrics.reporter.m') }]]

async function measure([name, settings]) {
  const cluster = new Cluster('speed-' + name)
  await cluster.start(1, settings, 1)
  const get = async (route) => (await fetch(cluster.url + route)).text()
  await Promise.all([get('/'), get('/metrics'), sleep(2000)])
  const idle = /VmRSS:\s+(\d+)/.exec(fs.readFileSync(`/proc/${cluster.nodes[0].pid}/status`, 'utf8'))[1] * 1024 / 1e6
  const job = await cluster.submit('flat-out')
  const read = async () => {
    const text = await get('/metrics')
    return [/^flink_taskmanager_job_task_numRecordsOut\{.*"source.* (\S+)$/m, /^flink_taskmanager_Status_JVM_CPU_Time\{.* (\S+)$/m].map((re) => re.exec(text)[1])
  }
  await sleep(4000)
  const from = await read()
  for (let s = 0; s < seconds; s++) {
    const asked = [`/weir/v1/jobs/${job}/diagnosis`, ...(s % 5 ? [] : ['/metrics', '/weir/v1/watch', `/weir/v1/jobs/${job}/history`])] // as an open page and Prometheus do
    await Promise.all([sleep(1000), ...(name === 'watched' ? asked.map(get) : [])])
  }
  const to = await read()
  await cluster.close()
  return { idle, share: (to[1] - from[1]) / 1e7 / seconds, speed: (to[0] - from[0]) / (to[1] - from[1]) * 1e3 }
}

process.setMaxListeners(0)
const all = []
for (let i = 0; i < rounds; i++) all.push(await Promise.all(kinds.map(measure)))
const spread = (of) => { const v = all.map(of).sort((a, b) => a - b).map((n) => n.toFixed(1)); return `${v[rounds >> 1]} (${v[0]} to ${v.at(-1)})` }
kinds.forEach(([name], k) => console.log(`${name.padEnd(8)} ${spread((r) => r[k].speed)} million records per CPU-second, ${spread((r) => 100 * r[k].speed / r[0].speed)} %, on ${spread((r) => r[k].share)} % of a core; idle ${spread((r) => r[k].idle)} MB`))
collector.close()

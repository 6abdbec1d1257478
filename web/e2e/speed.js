// What watching costs a job. Two runs of one job differ by more than the 1 % that is looked for, so speeds are not compared. The cost
// has two parts, and each is measured where it stands out:
//   by the second: the CPU time that a node takes more than one beside it, with a job that is slow enough to need little else
//   by the record: the share of tracing in a profile of perf, with jobs that run as fast as they can
// The argument second or record selects a part, sql the profiles of SQL, and the name of a job its profile. A busy machine tends to
// raise their shares, since the number of traces is limited per second of wall-clock time.
// The collector is a fake that drops what it gets.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Cluster } from './cluster.js'

const rounds = 5
const seconds = 20
/** The most that tracing may take of a profile, in percent. */
const goal = 2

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
  const job = await cluster.submit('paced')
  const read = async () => [/^flink_taskmanager_Status_JVM_CPU_Time\{.* (\S+)$/m.exec(await get('/metrics'))[1] / 1e6, performance.now()]
  await sleep(4000)
  const from = await read()
  for (let s = 0; s < seconds; s++) {
    const asked = [`/weir/v1/jobs/${job}/diagnosis`, ...(s % 5 ? [] : ['/metrics', '/weir/v1/watch', `/weir/v1/jobs/${job}/history`])] // as an open page and Prometheus do
    await Promise.all([sleep(1000), ...(name === 'watched' ? asked.map(get) : [])])
  }
  const to = await read()
  await cluster.close()
  return { idle, share: 100 * (to[0] - from[0]) / (to[1] - from[1]) }
}

async function bySecond() {
  const all = []
  for (let i = 0; i < rounds; i++) all.push(await Promise.all(kinds.map(measure)))
  const spread = (of) => { const v = all.map(of).sort((a, b) => a - b).map((n) => n.toFixed(2)); return `${v[rounds >> 1]} (${v[0]} to ${v.at(-1)})` }
  kinds.forEach(([name], k) => console.log(`${name.padEnd(8)} ${spread((r) => r[k].share)} % of a core, more than alone ${spread((r) => r[k].share - r[0].share)}; idle ${spread((r) => r[k].idle)} MB`))
}

const tables = `
  SET 'table.optimizer.streaming-plan-version' = '3';
  CREATE TABLE sales (n BIGINT, shop AS MOD(n * 7919, 10007), ts AS TO_TIMESTAMP_LTZ(n / 1000, 3), WATERMARK FOR ts AS ts)
    WITH ('connector' = 'datagen', 'rows-per-second' = '1000000000', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '100000000000');
  CREATE TABLE shops (id BIGINT)
    WITH ('connector' = 'datagen', 'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '5000');
  CREATE TABLE gone (a BIGINT, b BIGINT) WITH ('connector' = 'blackhole');
  INSERT INTO gone `
const jobs = [
  ['Go, window', 'flat-out', {}],
  ['Go, join', 'pairs', {}],
  ['SQL, window', 'sql', { script: tables + `SELECT shop, SUM(n) FROM TABLE(TUMBLE(TABLE sales, DESCRIPTOR(ts), INTERVAL '1' SECOND)) GROUP BY shop, window_start, window_end` }],
  ['SQL, join', 'sql', { script: tables + `SELECT a.n, b.n FROM sales a JOIN (SELECT * FROM sales WHERE MOD(n, 3) > 0) b ON a.n = b.n AND a.ts BETWEEN b.ts AND b.ts + INTERVAL '0.01' SECOND` }],
  ['SQL, group', 'sql', { script: tables + 'SELECT shop, SUM(n) FROM sales WHERE MOD(n, 3) > 0 GROUP BY shop' }],
  // Half of the shops find no match, so their traces stay in the join.
  ['SQL, 3 tables', 'sql', { script: tables + `WITH latest AS (SELECT shop, MAX(n) AS n FROM sales GROUP BY shop)
    SELECT /*+ MULTI_JOIN(a, b, c) */ a.n, c.id FROM latest a JOIN shops b ON a.shop = b.id JOIN shops c ON b.id = c.id` }],
]

/** Functions that trace, with all that they call. */
const tracing = /operators\.\(\*(Tracer|Links|resumer|sampler)\b|\.(watchOne|nextTraced|follow)\b|Join.*\.(aim|emitTraced|expireTraces)|heldRows|observe\.\(\*Tracer\)|net\/http\./
/** The same in the multi-way join. */
const inJoin = /noteCandidates|endTraces|takeTraces|TraceNews/
/** Functions that also pass other records on. They count only at the top of a stack. */
const passing = /^.*(emitTraced|multijoin.*emitResults|\.watch\b|\.Cut\b)/

async function byRecord([name, program, params]) {
  const cluster = new Cluster('speed-profile')
  await cluster.start(1, traced, 1)
  await cluster.submit(program, 1, params)
  await sleep(4000)
  const perf = async (args) => (await promisify(execFile)('perf', args.split(' '), { cwd: cluster.dir, maxBuffer: 2 ** 29 })).stdout
  await perf(`record -N -e cpu-clock -F 1999 -g -p ${cluster.nodes[0].pid} -o perf.data -- sleep ${seconds}`)
  await cluster.close()
  const stacks = (await perf('script -i perf.data --no-inline -F ip,sym')).trim().split(/\n\n+/)
  const found = stacks.filter((s) => [tracing, inJoin, passing].some((functions) => functions.test(s)))
  if (found.length === 0) throw new Error(`${name}: no sample is of tracing: the job must run, and the binary needs its symbols`)
  const share = 100 * found.length / stacks.length, load = Math.round(stacks.length / 20 / seconds)
  if (share > goal) process.exitCode = 1
  fs.writeFileSync(`${cluster.dir}-${name.replace(/\W+/, '-')}.txt`, found.join('\n\n'))
  console.log(`${name.padEnd(13)} tracing has ${share.toFixed(2)} % of ${stacks.length} samples, on ${load} % of a core`)
}

process.setMaxListeners(0)
const part = process.argv[2] ?? 'all'
if (['all', 'second'].includes(part)) await bySecond()
for (const job of jobs) if (['all', 'record', job[0], job[1]].includes(part)) await byRecord(job)
collector.close()

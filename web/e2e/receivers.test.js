// Real receivers of metrics and traces, each asked for what a cluster has sent it.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import net from 'node:net'
import { after, before, test } from 'node:test'
import { Cluster, binary, freePort, json, root, until } from './cluster.js'

const cluster = new Cluster('receivers')
const port = {}
const at = (name) => '127.0.0.1:' + port[name]
let job, influxd

const influx = (q) => json(`http://${at('influx')}/query?${new URLSearchParams({ db: 'flink', q })}`, { method: 'POST' })
const prometheus = async (query) => (await json(`http://${at('prometheus')}/api/v1/query?${new URLSearchParams({ query })}`)).data.result
const jaeger = async (route) => (await json(`http://${at('query')}/api/traces${route}`)).data
const tag = (span, key) => span.tags.find((t) => t.key === key)?.value

before(async () => {
  for (const name of ['influx', 'influxRpc', 'carbon', 'carbonQuery', 'prometheus', 'grpc', 'http', 'query', 'queryGrpc', 'collected', 'statsd', 'statsdAdmin', 'scrape0', 'scrape1', 'scrape2']) port[name] = await freePort()
  influxd = cluster.spawn('influx', 'influxd', ['-config', cluster.file('influx.conf', [
    'reporting-enabled = false', 'reporting-disabled = true', `bind-address = "${at('influxRpc')}"`, '[meta]', 'dir = "influx/meta"',
    '[data]', 'dir = "influx/data"', 'wal-dir = "influx/wal"', '[http]', `bind-address = "${at('influx')}"`,
  ].join('\n'))])
  cluster.file('storage-schemas.conf', '[all]\npattern = .*\nretentions = 1s:10m\n')
  cluster.spawn('carbon', 'carbon-cache', ['--nodaemon', '--config', cluster.file('carbon.conf', [
    '[cache]', ...['STORAGE_DIR', 'CONF_DIR', 'LOG_DIR', 'PID_DIR'].map((k) => `${k} = ${cluster.dir}`), `LOCAL_DATA_DIR = ${cluster.dir}/whisper`, 'ENABLE_TAGS = False',
    'LINE_RECEIVER_INTERFACE = 127.0.0.1', `LINE_RECEIVER_PORT = ${port.carbon}`, 'PICKLE_RECEIVER_PORT = 0', 'CACHE_QUERY_INTERFACE = 127.0.0.1', `CACHE_QUERY_PORT = ${port.carbonQuery}`,
  ].join('\n')), 'start'])
  // Jaeger would send its own traces to the default port of OTLP.
  cluster.spawn('jaeger', 'env', ['OTEL_TRACES_SAMPLER=always_off', root + '/bin/jaeger', '--config', cluster.file('jaeger.yaml', JSON.stringify({
    service: { // Jaeger is a build of OpenTelemetry's collector, so it takes metrics, too
      extensions: ['jaeger_storage', 'jaeger_query'], telemetry: { metrics: { level: 'none' } },
      pipelines: { traces: { receivers: ['otlp'], exporters: ['jaeger_storage_exporter'] }, metrics: { receivers: ['otlp'], exporters: ['prometheus'] } },
    },
    extensions: {
      jaeger_storage: { backends: { all: { memory: { max_traces: 10000 } } } },
      jaeger_query: { storage: { traces: 'all' }, http: { endpoint: at('query') }, grpc: { endpoint: at('queryGrpc') } },
    },
    receivers: { otlp: { protocols: { grpc: { endpoint: at('grpc') }, http: { endpoint: at('http') } } } },
    exporters: { jaeger_storage_exporter: { trace_storage: 'all' }, prometheus: { endpoint: at('collected') } },
  }))])
  const removedLog = 'data:text/javascript,import util from "node:util"; util.log = console.log' // StatsD's last release still calls it
  cluster.spawn('statsd', process.execPath, ['--import', removedLog, import.meta.dirname + '/node_modules/statsd/stats.js',
    cluster.file('statsd.json', JSON.stringify({
      address: '127.0.0.1', port: port.statsd, mgmt_address: '127.0.0.1', mgmt_port: port.statsdAdmin, backends: [],
    }))])
  await until('InfluxDB is up', () => influx('CREATE DATABASE flink'))
  await until('Jaeger is up', () => json(`http://${at('query')}/api/services`))
  const reporter = (prefix, options) => Object.fromEntries(Object.entries(options).map(([k, v]) => [`${prefix}.${k}`, v]))
  await cluster.start(2, {
    'weir.trace.every': 101,
    ...reporter('metrics.reporter.influx', { 'factory.class': 'influxdb', host: '127.0.0.1', port: port.influx, db: 'flink', connectTimeout: 60000, interval: '3s' }),
    ...reporter('metrics.reporter.carbon', { 'factory.class': 'org.apache.flink.metrics.graphite.GraphiteReporterFactory', host: '127.0.0.1', port: port.carbon, interval: '3s' }),
    ...reporter('metrics.reporter.statsd', { 'factory.class': 'statsd', host: '127.0.0.1', port: port.statsd, interval: '3 SECONDS' }),
    ...reporter('metrics.reporter.grpc', { 'factory.class': 'otel', 'exporter.endpoint': 'http://' + at('grpc'), interval: '3s' }),
    ...reporter('metrics.reporter.http', { 'factory.class': 'otel', 'exporter.endpoint': 'http://' + at('http'), 'exporter.protocol': 'HTTP', 'service.name': 'by-http', interval: '3s' }),
    ...reporter('metrics.reporter.prom', { 'factory.class': 'org.apache.flink.metrics.prometheus.PrometheusReporterFactory', port: `${port.scrape0}-${port.scrape2}` }),
    ...reporter('traces.reporter.grpc', { 'exporter.endpoint': 'http://' + at('grpc') }),
    ...reporter('traces.reporter.http', { 'exporter.endpoint': 'http://' + at('http'), 'exporter.protocol': 'HTTP', 'service.name': 'by-http' }),
  })
  job = await cluster.submit('turnover')
  cluster.spawn('prometheus', 'prometheus', ['--web.listen-address', at('prometheus'), '--storage.tsdb.path', 'prometheus', '--config.file', cluster.file('prometheus.yml', JSON.stringify({
    rule_files: [root + '/docs/alerts.yml'], scrape_configs: [{ job_name: 'weir', scrape_interval: '3s', static_configs: [{ targets: [cluster.nodes[0].http, at('scrape1'), at('scrape2')] }] }],
  }))])
})
after(() => cluster.close())

test('Prometheus scrapes, and has what the dashboard and the alerts ask for', async () => {
  await until('the meter of a function has a rate', async () => (await prometheus('flink_taskmanager_job_task_operator_fees{job_name="turnover"} > 0')).length === 1)
  const { panels } = JSON.parse(fs.readFileSync(root + '/docs/grafana.json'))
  for (const { expr } of panels.flatMap((p) => p.targets ?? [])) {
    await until(expr + ' has a result', async () => (await prometheus(expr.replaceAll('$__rate_interval', '1m').replace(/\$\w+/g, '.*'))).length > 0)
  }
  await cluster.cli('sql', '-e', 'CREATE MATERIALIZED TABLE answer AS SELECT 42 AS n')
  await until('the table has metrics', async () => (await prometheus('weir_jobmanager_table_health')).length > 0)
  for (const [name] of fs.readFileSync(root + '/docs/alerts.yml', 'utf8').matchAll(/\b(flink|weir)_\w+/g)) assert((await prometheus(name)).length > 0, name)
})

test('the alert rules fire when they should', () => {
  execFileSync('promtool', ['test', 'rules', import.meta.dirname + '/alerts.test.yml'])
})

test("a reporter's port has the metrics and nothing else", async () => {
  assert.match(await (await fetch(`http://${at('scrape0')}/weir/v1/jobs`)).text(), /^# HELP/)
})

/** Asks the console of StatsD. */
async function statsd(command) {
  const socket = net.connect(port.statsdAdmin, '127.0.0.1')
  let text = ''
  socket.write(command + '\n')
  for await (const part of socket) if ((text += part).endsWith('END\n\n')) return text
}

test('StatsD has counts, and each quantile of a histogram', async () => {
  for (const want of [/turnover\.per-shop\.0\.numRecordsIn': [1-9]/, /amounts\.p50': [456]\d\d/, /amounts\.p99': (9|10)\d\d/]) await until(want, async () => want.test(await statsd('gauges')))
  assert.match(await statsd('stats'), /bad_lines_seen: 0/)
})

test("OpenTelemetry's collector has the metrics, by gRPC and by HTTP", async () => {
  for (const service of ['weir', 'by-http']) {
    const want = new RegExp(`^flink_taskmanager_job_task_numRecordsIn_total\\{.*job="${service}".*task_name="per shop".*\\} [1-9]`, 'm')
    await until(want, async () => want.test(await (await fetch(`http://${at('collected')}/metrics`)).text()))
  }
})

test('Graphite stores the records of a vertex', () => until('a file of Whisper has a count', () => {
  const file = fs.readdirSync(cluster.dir + '/whisper', { recursive: true }).find((f) => f.endsWith('turnover/per-shop/0/numRecordsIn.wsp'))
  return JSON.parse(execFileSync('whisper-fetch', ['--json', `${cluster.dir}/whisper/${file}`], { stdio: 'pipe' })).values.some((v) => v > 0)
}))

test('InfluxDB answers, and its end costs one line in the log', async () => {
  await until('it has a count', async () => (await influx(`SELECT last(count) FROM taskmanager_job_task_numRecordsIn WHERE task_name = 'per shop'`)).results[0].series[0].values[0][1] > 0)
  const lines = () => fs.readFileSync(cluster.dir + '/node-0.log', 'utf8').match(/cannot be sent.*influx/g)?.length ?? 0
  const earlier = lines()
  influxd.kill('SIGKILL')
  await until('reports are dropped and counted', async () => (await prometheus('changes(weir_dropped_metrics{reporter="influx"}[1m]) > 2')).length === 3)
  assert.equal(lines(), earlier + 1)
})

for (const service of ['weir', 'by-http']) {
  test(`Jaeger has one record over three processes and a window: service ${service}`, async () => {
    const steps = ['payments', 'less the fee', 'per shop', 'per shop, result', 'report', 'report, visible']
    const way = await until('a trace is whole', async () => (await jaeger(`?service=${service}&operation=report, visible`))
      .filter((t) => !t.traceID.startsWith('7777'))
      .map((t) => steps.map((name) => t.spans.find((s) => s.operationName === name && t.processes[s.processID].serviceName === service))).find((all) => all.every(Boolean)))
    assert.equal(new Set(way.map((s) => tag(s, 'weir.process'))).size, 3)
    way.slice(1).forEach((s, i) => assert(s.references.some((r) => r.refType === 'CHILD_OF' && r.spanID === way[i].spanID), s.operationName))
    assert.match(tag(way[2], 'weir.state.accumulator.after'), /"cents":\d+/)
    assert.equal(tag(way[3], 'weir.waited.for'), 'for the end of its window')
  })
}

test('Jaeger has the trace that a record brought, and the links of a window', async () => {
  await until('the trace is there', async () => (await jaeger('/' + '7'.repeat(32)))[0].spans.some((s) => s.operationName === 'per shop'))
  await until('a trace names another', async () => (await jaeger('?service=weir&operation=per shop, merged')).some((t) => t.spans.some((s) => s.references.some((r) => r.traceID !== t.traceID))))
})

test("Jaeger has a function's own span inside the trace of its record", async () => {
  await until('the span has the operator as its parent', async () => (await jaeger('?service=weir&operation=look up the fee')).some(({ spans }) => {
    const own = spans.find((s) => s.operationName === 'look up the fee')
    const parent = spans.find((s) => own.references.some((r) => r.refType === 'CHILD_OF' && r.spanID === s.spanID))
    return parent?.operationName === 'less the fee' && spans.some((s) => s.operationName === 'payments')
  }))
})

test('Jaeger has checkpoints, rescales and restarts', async () => {
  await cluster.cli('rescale', job, '--parallelism', '2')
  const { vertices } = await until('subtasks run', async () => { const j = await cluster.api('/weir/v1/jobs/' + job); return j.tasks.running === 6 && j })
  await cluster.api(`/weir/v1/actors/${encodeURIComponent(vertices[1].subtasks[0].pid)}/kill`, { mode: 'panic' })
  for (const [name, child] of [['Checkpoint', 'checkpoint of per shop'], ['Rescale', 'RUNNING'], ['Restart', 'RESTARTING']]) {
    await until(`${name} has ${child}`, async () => (await jaeger('?service=weir&operation=' + name)).some((t) => t.spans.some((s) => s.operationName === child)))
  }
})

test('the worker processes of a program are traced and profiled', async () => {
  await cluster.cli('cancel', job)
  await cluster.cli('run', binary, 'turnover', '--detached', '--parallelism', '1', '--param', `dir=${cluster.dir}/of-program`)
  const { found, complete, spans } = JSON.parse(await cluster.cli('trace', 'turnover', '--key', 'shop-7', '--json'))
  assert(complete)
  await until('Jaeger has the trace', async () => (await jaeger('/' + found)).length === 1)
  await until('a profile has the source', async () => (await cluster.api(`/weir/v1/members/${spans[0].member}/profile?seconds=3&job=${spans[0].job}&vertex=0`)).total > 0)
})

test('a job of 200 vertices reaches StatsD and the collector whole', async () => {
  await cluster.submit('wide')
  await until('StatsD has all', async () => (await statsd('gauges')).match(/wide\..*\.fired'/g).length === 201)
  const collected = async () => (await fetch(`http://${at('collected')}/metrics`)).text()
  await until('the collector has all', async () => (await collected()).match(/_fired_total\{.*job="weir".*"wide"/g).length === 201)
})

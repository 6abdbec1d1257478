// Processes and the browser, for the tests beside this file.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import net from 'node:net'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { chromium } from 'playwright-core'

export const root = path.resolve(import.meta.dirname, '../..')
export const binary = root + '/bin/e2e-node'
/** How many milliseconds anything may take. */
const patience = Number(process.env.PATIENCE ?? 90_000)

/** Waits until probe returns something that is true, and returns that. */
export async function until(what, probe) {
  let last
  for (const end = Date.now() + patience; Date.now() < end; await sleep(300)) {
    try { if ((last = await probe())) return last } catch (e) { last = e }
  }
  throw new Error(`gave up waiting until ${what}: ${last}`)
}

export async function json(url, init) {
  const answer = await fetch(url, init)
  const text = await answer.text()
  assert(answer.ok, `${url}: ${answer.status} ${text}`)
  return JSON.parse(text)
}

// Ports are counted up below the range from which the system gives them out, so that none is taken before its server starts.
let lastPort = 21_000

export async function freePort() {
  const server = net.createServer().listen(++lastPort, '127.0.0.1')
  try { await once(server, 'listening') } catch { return freePort() }
  await once(server.close(), 'close')
  return lastPort
}

/** Nodes and other servers, with their files in out/watch/NAME. */
export class Cluster {
  nodes = []
  children = []

  constructor(name, token = '') {
    this.dir = `${root}/out/watch/${name}`
    fs.rmSync(this.dir, { recursive: true, force: true })
    fs.mkdirSync(this.dir, { recursive: true })
    this.token = token
    process.on('exit', () => this.children.forEach((c) => c.kill('SIGKILL')))
  }

  file(name, text) {
    fs.writeFileSync(`${this.dir}/${name}`, text, { mode: 0o600 })
    return `${this.dir}/${name}`
  }

  spawn(name, command, args) {
    const log = fs.openSync(`${this.dir}/${name}.log`, 'a')
    const child = spawn(command, args, { cwd: this.dir, stdio: ['ignore', log, log] })
    this.children.push(child)
    return child
  }

  /** Starts nodes. The first is the jobmanager as well. */
  async start(slots, settings = {}, count = 3) {
    const all = {
      'weir.gossip.port': 0, 'weir.control.port': 0, 'weir.raft.port': 0, 'taskmanager.data.port': 0, 'rest.port': 0, 'cluster.evenly-spread-out-slots': true,
      'execution.checkpointing.dir': this.dir + '/checkpoints', 'execution.checkpointing.interval': '2s',
      ...(this.token && { 'weir.http.token.file': this.file('token', this.token) }), ...settings,
    }
    for (const name of Array.from({ length: count }, (_, i) => 'node-' + i)) {
      const join = this.nodes.length > 0 ? ['--join', this.nodes[0].gossip, '--roles', 'taskmanager'] : []
      const child = this.spawn(name, binary, ['start', '--data-dir', name, '--slots', slots, ...join, ...Object.entries(all).flatMap(([k, v]) => ['-D', `${k}=${v}`])])
      this.nodes.push({ child, ...await until(name + ' is up', () => JSON.parse(fs.readFileSync(`${this.dir}/${name}/node.json`))) })
    }
    this.url = 'http://' + this.nodes[0].http
    await until('all nodes have joined', async () => (await this.api('/overview')).taskmanagers === count)
  }

  api(route, body) {
    return json(this.url + route, { method: body ? 'POST' : 'GET', body: JSON.stringify(body), headers: { Authorization: 'Bearer ' + this.token, 'Content-Type': 'application/json' } })
  }

  /** Runs a job, and returns its id. */
  async submit(program, parallelism = 1, params = {}) {
    const { id } = await this.api('/weir/v1/jobs', { program, parallelism, params })
    await until(id + ' runs', async () => (await this.api('/weir/v1/jobs/' + id)).state === 'RUNNING')
    return id
  }

  /** Runs a command of the binary against the cluster, and returns what it prints. */
  async cli(...args) {
    return (await promisify(execFile)(binary, [...args, '--node', this.nodes[0].http, ...(this.token ? ['--token-file', 'token'] : [])], { cwd: this.dir })).stdout
  }

  /** Opens a page in chromium. Its errors are collected in this.errors. */
  async browse() {
    const executablePath = process.env.CHROMIUM ?? process.env.PATH.split(path.delimiter).map((d) => d + '/chromium').find((f) => fs.existsSync(f))
    this.browser = await chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'] })
    const page = await this.browser.newPage({ viewport: { width: 1400, height: 800 } })
    page.setDefaultTimeout(patience)
    this.errors = []
    page.on('pageerror', (e) => this.errors.push(`${page.url()}: ${e}`))
    page.on('console', (m) => m.type() === 'error' && !m.text().startsWith('Failed to load resource') && this.errors.push(`${page.url()}: ${m.text().slice(0, 300)}`))
    return page
  }

  /** Takes pictures on a phone and in both themes. A page that is wider than its window is an error. */
  async shoot(page, name) {
    for (const [look, width, colorScheme] of [['phone', 390, 'light'], ['dark', 1360, 'dark'], ['light', 1360, 'light']]) {
      await page.setViewportSize({ width, height: 700 })
      await page.emulateMedia({ colorScheme })
      await page.evaluate(() => new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r))))
      await page.screenshot({ path: `${this.dir}/${name}-${look}.png`, fullPage: true })
      if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) this.errors.push(`${name}-${look} is too wide`)
    }
  }

  async close() {
    await this.browser?.close()
    this.children.forEach((c) => c.kill('SIGKILL'))
  }
}

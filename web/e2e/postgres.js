// Debian's PostgreSQL, for the tests beside this file.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import os from 'node:os'
import { freePort, until } from './cluster.js'

/** Runs a server until the test ends. */
export async function postgres(t) {
  const programs = `/usr/lib/postgresql/${fs.readdirSync('/usr/lib/postgresql').at(-1)}/bin/`
  const data = fs.mkdtempSync(os.tmpdir() + '/weir-postgres')
  const port = await freePort()
  const as = { cwd: data, stdio: 'ignore', uid: process.getuid() || 65534 } // PostgreSQL refuses root
  fs.chownSync(data, as.uid, -1)
  execFileSync(programs + 'initdb', ['-D', data, '-U', 'weir', '--auth=trust', '--no-sync'], as)
  const server = spawn(programs + 'postgres', ['-D', data, '-k', data, '-h', '127.0.0.1', '-p', port, '-F', '--wal_level=logical'], as)
  const ended = once(server, 'exit')
  t.after(async () => { server.kill('SIGQUIT'); await ended; fs.rmSync(data, { recursive: true }) })
  const url = `postgres://weir@127.0.0.1:${port}/postgres`
  const sql = (text) => execFileSync(programs + 'psql', ['-XAtqc', text, url], { encoding: 'utf8', stdio: 'pipe' }).trim()
  await until('PostgreSQL answers', () => sql('SELECT 1'))
  return { port, sql }
}

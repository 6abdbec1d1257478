// Users from MIT Kerberos and from a certified OpenID Connect provider, with curl, the commands and Chromium as clients.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import fs from 'node:fs'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import Provider from 'oidc-provider'
import { Cluster, binary, freePort, json, until } from './cluster.js'

const cluster = new Cluster('security', 'a-token-for-this-test')
const { dir } = cluster
const env = { ...process.env, KRB5_CONFIG: dir + '/krb5.conf', KRB5_KDC_PROFILE: dir + '/kdc.conf' }
const run = (command, args, user = 'none') => promisify(execFile)(command, args, { cwd: dir, env: { ...env, KRB5CCNAME: `FILE:${dir}/${user}.cache` } })
  .then((r) => r.stdout, (e) => `failed: ${e.stdout}${e.stderr}`)
const audit = () => cluster.nodes.flatMap((_, i) => fs.readFileSync(`${dir}/node-${i}/audit.log`, 'utf8').split('\n').filter(Boolean).map(JSON.parse))
let issuer, server, ui

async function startKDC() {
  const at = '127.0.0.1:' + await freePort()
  cluster.file('krb5.conf', `[libdefaults]\n default_realm = WEIR.TEST\n dns_lookup_kdc = false\n dns_lookup_realm = false\n rdns = false\n dns_canonicalize_hostname = false\n[realms]\n WEIR.TEST = {\n  kdc = ${at}\n }\n`)
  cluster.file('kdc.conf', `[kdcdefaults]\n kdc_listen = ${at}\n kdc_tcp_listen = ${at}\n[realms]\n WEIR.TEST = {\n  database_name = ${dir}/principals\n  key_stash_file = ${dir}/stash\n }\n`)
  assert.doesNotMatch(await run('kdb5_util', ['create', '-s', '-P', 'master-password']), /^failed/)
  for (const [principal, keytab] of [['HTTP/127.0.0.1', 'node'], ['kafka/127.0.0.1', 'node'], ['HTTP/other', 'other'], ['billing', 'users'], ['guest', 'users']]) {
    await run('kadmin.local', ['-q', 'addprinc -randkey ' + principal])
    await run('kadmin.local', ['-q', `ktadd -k ${keytab}.keytab ${principal}`])
  }
  cluster.spawn('kdc', 'env', ['KRB5_CONFIG=' + env.KRB5_CONFIG, 'KRB5_KDC_PROFILE=' + env.KRB5_KDC_PROFILE, 'krb5kdc', '-n'])
  for (const user of ['billing', 'guest']) await until(user + ' has a ticket', async () => await run('kinit', ['-kt', 'users.keytab', user], user) === '')
}

function startProvider(port) {
  server = new Provider(issuer, {
    clients: [
      { client_id: 'weir', token_endpoint_auth_method: 'none', redirect_uris: [ui + '/login/callback'] },
      { client_id: 'robot', client_secret: 'secret', grant_types: ['client_credentials'], redirect_uris: [], response_types: [] },
    ],
    pkce: { required: () => true }, conformIdTokenClaims: false, claims: { profile: ['groups'] },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, groups: ['deploy', ...Array.from({ length: 300 }, (_, i) => 'unrelated-group-' + i)] }) }),
    features: {
      clientCredentials: { enabled: true },
      resourceIndicators: { getResourceServerInfo: (_, audience) => ({ scope: '', audience, accessTokenFormat: 'jwt' }) },
    },
  }).listen(port, '127.0.0.1')
}

before(async () => {
  const [providerPort, first] = [await freePort(), await freePort()]
  issuer = 'http://localhost:' + providerPort
  ui = 'http://127.0.0.1:' + first
  await startKDC()
  startProvider(providerPort)
  await run(binary, ['secret', 'new', 'secret'])
  await cluster.start(4, {
    'weir.secret.file': dir + '/secret', 'security.ssl.rest.enabled': false, 'rest.port': first,
    'weir.access.file': cluster.file('access.yaml', JSON.stringify({
      roles: { viewer: { users: ['robot'] }, operator: { users: ['billing'], groups: ['deploy'] } },
      kerberos: { keytab: 'node.keytab', realm: 'WEIR.TEST' },
      oidc: { issuer, 'client-id': 'weir', audience: 'https://weir.example', url: ui },
    })),
  }, 1)
})
after(async () => {
  server.close().closeAllConnections()
  await cluster.close()
})

test('curl negotiates with a Kerberos ticket', async () => {
  const curl = (user, ...more) => run('curl', ['-s', '--negotiate', '-u', ':', ...more, ui + '/overview'], user)
  assert.match(await curl('billing'), /"taskmanagers":1/)
  assert.match(await curl('guest'), /user guest may not view the cluster/)
  assert.doesNotMatch(await curl('none'), /taskmanagers/)
  assert.match(await curl('billing', '--service-name', 'kafka'), /not for a service HTTP/)
})

test('a ticket works once, and a damaged one not at all', async () => {
  const [, header] = (await run('sh', ['-c', `curl -sv --negotiate -u : ${ui}/overview 2>&1`], 'billing')).match(/> Authorization: (Negotiate \S+)/)
  const ask = async (Authorization) => (await fetch(ui + '/overview', { headers: { Authorization } })).status
  assert.equal(await ask(header), 401)
  const ticket = Buffer.from(header.slice(10), 'base64')
  for (let n = 0; n < ticket.length; n += 7) assert.equal(await ask('Negotiate ' + ticket.subarray(0, n).toString('base64')), 401)
})

test('commands use the ticket cache', async () => {
  const weir = (user, ...args) => run(binary, [...args, '--node', ui], user)
  assert.doesNotMatch(await weir('billing', 'run', 'paced', '--detached', '--kerberos'), /^failed/)
  assert.match(await weir('billing', 'list', '--json', '--kerberos'), /"owner": ?"billing"/)
  assert.match(await weir('billing', 'list', '--kerberos=HTTP/other'), /ticket is not accepted/)
  assert.match(await weir('none', 'list', '--kerberos'), /run kinit/)
})

test("a service uses the provider's access token", async () => {
  const ask = async (resource) => {
    const body = new URLSearchParams({ grant_type: 'client_credentials', resource })
    const token = await json(issuer + '/token', { method: 'POST', body, headers: { Authorization: 'Basic ' + btoa('robot:secret') } })
    return (await fetch(ui + '/overview', { headers: { Authorization: 'Bearer ' + token.access_token } })).text()
  }
  assert.match(await ask('https://weir.example'), /"taskmanagers":1/)
  assert.match(await ask('https://other.example'), /audience/)
})

test('a browser logs in with PKCE, and out', async () => {
  const page = await cluster.browse()
  await page.route((url) => !['127.0.0.1', 'localhost'].includes(url.hostname), (r) => r.abort()) // the provider's pages ask for a font
  let callback
  page.on('request', (r) => { if (r.url().startsWith(ui + '/login/callback')) callback = r.url() })
  await page.goto(ui)
  const link = page.getByRole('link', { name: 'Log in with your identity provider' })
  await link.waitFor()
  await page.screenshot({ path: dir + '/login.png' })
  await link.click()
  await page.locator('[name=login]').fill('analyst')
  await page.locator('[name=password]').fill('any')
  await page.getByRole('button', { name: 'Sign-in' }).click()
  await page.getByRole('button', { name: 'Continue' }).click()
  await page.getByText('paced').first().waitFor()
  assert.equal(await page.evaluate(() => document.cookie), '')
  const { jobs: [{ id }] } = await cluster.api('/weir/v1/jobs')
  assert.match(await page.evaluate(async (id) => (await fetch(`/weir/v1/jobs/${id}/cancel`, { method: 'POST' })).text(), id), /belongs to billing/)
  assert(audit().some((e) => e.user === 'analyst' && e.method === 'oidc' && e.action === 'login' && e.result === 'done'))

  assert.match(await (await fetch(callback)).text(), /did not start in this browser/)
  const { value } = (await page.context().cookies()).find((c) => c.name === 'weir-session')
  const ask = async (cookie, method = 'GET', headers = {}) => (await fetch(ui + '/weir/v1/jobs', { method, headers: { ...headers, Cookie: 'weir-session=' + cookie } })).status
  const [content, signature] = value.split('.')
  const changed = Buffer.from(Buffer.from(content, 'base64url').toString().replace('analyst', 'billing')).toString('base64url')
  assert.deepEqual([await ask(value), await ask(changed + '.' + signature), await ask(value, 'POST', { 'Sec-Fetch-Site': 'cross-site' })], [200, 401, 403])
  await page.goto(ui + '/logout')
  await link.waitFor()
})

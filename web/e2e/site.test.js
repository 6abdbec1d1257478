// The manual's site in chromium. make test-docs-site builds it and runs this file.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import http from 'node:http'
import path from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { chromium } from 'playwright-core'

const root = fileURLToPath(new URL('../..', import.meta.url))
const site = path.join(root, 'out/site')
const repository = /^https:\/\/github\.com\/weirstream\/weir\/(?:blob|tree)\/main\/([^#]*)/
const types = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript', '.svg': 'image/svg+xml', '.json': 'application/json' }
const patience = 120_000

const isFile = (file) => fs.statSync(file, { throwIfNoEntry: false })?.isFile()
const pages = fs.readdirSync(site, { recursive: true }).filter((name) => name.endsWith('.html') && name !== '404.html')

// The site is served below a prefix, as GitHub Pages does, so that an absolute link fails.
const server = http.createServer((request, response) => {
  const { pathname } = new URL(request.url, 'http://localhost')
  const file = path.join(site, pathname.slice('/weir/'.length))
  if (!pathname.startsWith('/weir/') || !isFile(file)) return response.writeHead(404).end()
  response.writeHead(200, { 'content-type': types[path.extname(file)] ?? 'application/octet-stream' }).end(fs.readFileSync(file))
})
let browser, base

before(async () => {
  await new Promise((listening) => server.listen(0, '127.0.0.1', listening))
  base = `http://127.0.0.1:${server.address().port}/weir/`
  const executablePath = process.env.CHROMIUM ?? process.env.PATH.split(path.delimiter).map((d) => d + '/chromium').find(isFile)
  browser = await chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-background-networking', '--disable-component-update'] })
})

after(async () => {
  await browser?.close()
  server.close()
})

/** Opens a page. The test fails on a script error, a missing file, or a request to another host, which is blocked. */
async function open(t, url, options = {}) {
  const page = await browser.newPage({ viewport: { width: 1400, height: 900 }, reducedMotion: 'reduce', ...options })
  const problems = []
  page.setDefaultTimeout(patience)
  page.on('pageerror', (error) => problems.push(String(error)))
  page.on('response', (response) => response.status() >= 400 && problems.push(`${response.status()} ${response.url()}`))
  await page.route((to) => to.protocol !== 'file:' && to.origin !== new URL(base).origin, (route) => {
    problems.push(`request to ${route.request().url()}`)
    return route.abort()
  })
  t.after(async () => {
    await page.close()
    assert.deepEqual(problems, [])
  })
  await page.goto(url)
  return page
}

const screenshot = (page, name) => page.screenshot({ path: path.join(root, 'out/site-shots', name + '.png') })

test('every link and anchor resolves, and the navigation has every page but the redirects', async (t) => {
  const page = await open(t, base + 'index.html')
  const parsed = await page.evaluate((urls) => Promise.all(urls.map(async (url) => {
    const doc = new DOMParser().parseFromString(await (await fetch(url)).text(), 'text/html')
    const all = (selector, name) => [...doc.querySelectorAll(selector)].map((e) => e.getAttribute(name))
    const moved = doc.title === 'This page has moved' // a redirect from an old URL
    const loads = [...all('[src]', 'src'), ...all('link[href]', 'href')]
    return [url, { moved, ids: all('[id]', 'id'), links: all('a[href]', 'href'), loads }]
  })), pages.map((name) => base + name))
  const documents = new Map(parsed)
  const broken = []
  for (const [url, { links, loads }] of documents) {
    for (const link of [...links, ...loads]) {
      const { href, origin, pathname, hash } = new URL(link, url)
      const source = repository.exec(href)
      let ok = !loads.includes(link) // a link to another site is not followed
      if (source) ok = fs.existsSync(path.join(root, source[1]))
      if (origin === new URL(base).origin) {
        ok = href.startsWith(base) && isFile(path.join(site, (origin + pathname).slice(base.length)))
        ok &&= !hash || documents.get(origin + pathname)?.ids.includes(decodeURIComponent(hash.slice(1)))
      }
      if (!ok) broken.push(`${url}: ${link}`)
    }
  }
  assert.deepEqual(broken, [])
  const listed = await page.locator('.md-nav--primary a').evaluateAll((all) => all.map((a) => a.href))
  assert.deepEqual([...documents.keys()].filter((url) => listed.includes(url) === documents.get(url).moved), [])
  assert(pages.length > 50, `only ${pages.length} pages`)
  t.diagnostic(`${pages.length} pages, ${parsed.reduce((n, [, d]) => n + d.links.length, 0)} links`)
})

for (const [where, home] of [['server', () => base], ['disk', () => pathToFileURL(site) + '/']]) {
  test(`search finds pages when the site comes from a ${where}`, async (t) => {
    const page = await open(t, home() + 'index.html')
    for (const [words, wanted] of [['ALTER TABLE', 'sql/statements.html'], ['autoscaler', 'operate/rescaling.html']]) {
      await page.locator('.md-search__button').click()
      await page.getByRole('combobox').fill(words)
      const result = page.locator(`ol a[href*="${wanted}"]:not(.md-path__link)`).first()
      await result.waitFor()
      await screenshot(page, 'search-' + where)
      await result.click()
      await page.waitForURL((url) => url.pathname.endsWith(wanted))
    }
  })
}

for (const [colorScheme, other] of [['light', 'dark'], ['dark', 'light']]) {
  test(`the site follows a ${colorScheme} system, and its switch`, async (t) => {
    const page = await open(t, base + 'concepts/checkpoints.html', { colorScheme })
    const shows = (scheme) => page.locator(`body[data-md-color-scheme=${{ light: 'default', dark: 'slate' }[scheme]}]`).waitFor()
    await shows(colorScheme)
    await screenshot(page, colorScheme)
    await page.locator(`label[title="Switch to ${other} mode"]`).click()
    await shows(other)
    await page.goto(base + 'sql/statements.html#alter-table')
    await shows(other)
    await screenshot(page, other + '-sql')
  })
}

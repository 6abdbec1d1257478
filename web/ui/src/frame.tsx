import { computed, signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Watch, hasToken, heard, isReplaced, loginAt, paused, retry, setToken, silent, titleOf, tokenNeeded } from './api'
import { unqualified, when } from './format'
import { Icon, Mark } from './parts'
import { jobPage, route, tablePage, to } from './route'

const root = document.documentElement

const theme = signal(localStorage.getItem('theme') ?? '')
root.dataset.theme = theme.value

const system = matchMedia('(prefers-color-scheme: dark)')
const systemDark = signal(system.matches)
system.addEventListener('change', () => { systemDark.value = system.matches })
export const isDark = computed(() => (theme.value ? theme.value === 'dark' : systemDark.value))

function turn() {
  theme.value = root.dataset.theme = isDark.value ? 'light' : 'dark'
  localStorage.setItem('theme', theme.value)
}

const pages: [string, string][] = [
  ['', 'Overview'], ['tables', 'Tables'], ['sql', 'SQL'], ['lineage', 'Lineage'], ['actors', 'Actors'], ['logs', 'Logs'],
  ['start', 'Start a job'],
]
const page = computed(() => route.value.parts[0] ?? '')

export function Frame({ watch, children }: { watch?: Watch; children: ComponentChildren }) {
  const [finding, find] = useState(false)
  useEffect(() => {
    const key = (e: KeyboardEvent) => {
      const typing = (e.target as HTMLElement).closest('input, textarea, select, .editor')
      if (e.key === '/' && !typing) { e.preventDefault(); find(true) }
    }
    addEventListener('keydown', key)
    return () => removeEventListener('keydown', key)
  }, [])
  return <>
    <a class="skip" href="#main" onClick={(e) => { e.preventDefault(); document.getElementById('main')?.focus() }}>Skip to content</a>
    <header class="top">
      <a class="brand" href="#/"><svg viewBox="0 0 22 18" aria-hidden="true" fill="none" stroke="currentColor" stroke-width="2"><path d="M0 4h9M0 8h9M0 12h9M13 12h9" /><path stroke-width="3" d="M11 1v16" /></svg> Weir</a>
      <nav class="nav" aria-label="Main">
        {pages.map(([p, name]) => <a href={to(...(p ? [p] : []))} aria-current={page.value === p ? 'page' : undefined}>{name}</a>)}
      </nav>
      <div class="right">
        <button type="button" class="btn find" onClick={() => find(true)}>Find a job, table or page <kbd>/</kbd></button>
        <Live />
        <button type="button" class="btn icon" aria-pressed={paused.value} aria-label={paused.value ? 'Resume updates' : 'Pause updates'} title={paused.value ? 'Resume updates' : 'Pause updates'} onClick={() => { paused.value = !paused.value }}>
          {paused.value ? <Icon path="M2.5 1l6 4-6 4z" /> : <Icon path="M3 1v8M7 1v8" />}
        </button>
        <button type="button" class="btn icon" onClick={turn} aria-label="Switch theme" title="Switch theme"><svg width="14" height="14" aria-hidden="true"><circle cx="7" cy="7" r="6" fill="none" stroke="currentColor" stroke-width="1.5" /><path fill="currentColor" d="M7 1a6 6 0 0 1 0 12z" /></svg></button>
      </div>
    </header>
    {silent.value && !tokenNeeded.value && <div class="banner" role="status"><Mark kind="fail" />
      <span><b>No answer from the node{heard.value ? ` since ${when(heard.value, Date.now())}` : ''}.</b> {heard.value ? 'The data below is from that time. ' : ''}Error: {silent.value}</span>
      <button type="button" class="btn" onClick={retry}>Retry</button></div>}
    {tokenNeeded.value ? <Token /> : children}
    {finding && <Find watch={watch} close={() => find(false)} />}
  </>
}

function Live() {
  const text = paused.value ? 'paused' : heard.value ? (silent.value ? 'as of ' : 'live, ') + when(heard.value, Date.now()) : ''
  return <span class="live"><Mark kind={silent.value ? 'fail' : 'none'} /><span class="txt">{text}</span></span>
}

function Token() {
  const field = useRef<HTMLInputElement>(null)
  useEffect(() => field.current?.focus(), [])
  return <main id="main" tabIndex={-1}>
    <form class="empty" onSubmit={(e) => { e.preventDefault(); setToken(field.current?.value ?? '') }}>
      {loginAt.value && <span class="acts"><a class="btn main" href={loginAt.value}>Log in with your identity provider</a></span>}
      <label for="token"><b>This cluster requires a token.</b></label>
      <span class="q">Use your own, or the one that <code>weir secret token</code> prints. It stays in this tab.</span>
      {hasToken() && <span role="alert"><Mark kind="fail" /> The node rejected this token.</span>}
      <span class="acts"><input id="token" ref={field} type="password" autocomplete="off" /><button class="btn main">Continue</button></span>
    </form>
  </main>
}

/** Finds jobs and their pages by a part of their name. */
function Find({ watch, close }: { watch?: Watch; close: () => void }) {
  const [text, type] = useState('')
  const box = useRef<HTMLDialogElement>(null)
  useEffect(() => box.current?.showModal(), [])
  const places: [string, string, string][] = pages.map(([p, name]) => [name, '', to(...(p ? [p] : []))])
  for (const t of watch?.tables ?? []) places.push([unqualified(t.name), 'materialized table', tablePage(t.name)])
  for (const j of watch?.jobs.filter((j) => !isReplaced(j)) ?? []) {
    places.push([titleOf(j), j.id, jobPage(j.id)])
    for (const [p, name] of jobPages.slice(1)) places.push([`${titleOf(j)}: ${name}`, j.id, jobPage(j.id, p)])
  }
  for (const n of watch?.nodes ?? []) places.push([n.name, 'history and profile', '#/?node=' + encodeURIComponent(n.name)])
  const words = text.toLowerCase().split(/\s+/)
  const found = places.filter(([name, id]) => words.every((w) => (name + ' ' + id).toLowerCase().includes(w))).slice(0, 12)
  const go = (at: string) => { location.hash = at; close() }
  const step = (e: KeyboardEvent) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[e.key]
    if (!by) return
    e.preventDefault()
    const all = [...box.current!.querySelectorAll<HTMLElement>('input, a')]
    all.at((all.indexOf(e.target as HTMLElement) + by) % all.length)?.focus()
  }
  return <dialog ref={box} class="panel findbox" onKeyDown={step} onClose={close} onClick={(e) => e.target === box.current && close()}>
    <form onSubmit={(e) => { e.preventDefault(); if (found[0]) go(found[0][2]) }}>
      <input aria-label="Find" placeholder="A job, a table or a page" value={text} onInput={(e) => type(e.currentTarget.value)} />
    </form>
    <nav class="pickl">{found.map(([name, id, at]) => <a href={at} onClick={close}><b>{name}</b>{id && <span class="q">{id}</span>}</a>)}</nav>
    {found.length === 0 && <p class="q">Nothing matches.</p>}
  </dialog>
}

export const jobPages: [string, string][] = [
  ['', 'Graph'], ['why', 'Why is there no result?'], ['checkpoints', 'Checkpoints'], ['scaling', 'Scaling'], ['failures', 'Failures'],
  ['trace', 'Trace'], ['actors', 'Actors'], ['logs', 'Logs'], ['profile', 'Profile'], ['settings', 'Settings'],
]

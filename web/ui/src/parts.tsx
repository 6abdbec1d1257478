import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Finding, Kind, Progress } from './api'
import { percent, scaled, span, unqualified } from './format'

/** A shape for each meaning, so that colour is never alone. */
export const Mark = ({ kind }: { kind: Kind }) => <i class={'m ' + kind} aria-hidden="true" />

const nb = '\u00a0'

export function Rate({ of }: { of: number | undefined }) {
  if (of === undefined) return null
  const [v, unit] = scaled(of < 0.05 ? 0 : of)
  return <span class="nb">{v}{nb}<span class="u">{unit}/s</span></span>
}

/** How a subtask or a vertex spends its time. */
export function Load({ busy, blocked, limit }: { busy: number; blocked: number; limit?: boolean }) {
  return <span class="loadn">
    <span class={'load' + (limit ? ' limit' : '')} role="img" aria-label={`busy ${percent(busy)}, backpressured ${percent(blocked)}`}>
      <i style={{ width: percent(busy) }} />{blocked > 0.005 && <i class="k" style={{ width: percent(blocked) }} />}
    </span>
    <span>{percent(Math.max(busy, blocked))}</span>
  </span>
}

/** How much of its input a bounded job has read. */
export function ProgressBar({ of: { done, left } }: { of: Progress }) {
  return <span class="progress"><progress value={done} aria-label="Input read" />
    <span class="nb">{Math.floor(100 * done)}% read{done < 1 && left >= 0 && `, about ${span(Math.max(1000, Math.round(left / 1000) * 1000))} left`}</span></span>
}

export function Cells({ on, of, slots }: { on: number; of: number; slots?: boolean }) {
  if (of === 0) return null
  const shown = Math.min(of, 8)
  const full = Math.round((on / of) * shown)
  return <span class={'cells' + (slots ? ' slots' : on >= of ? ' full' : '')} role="img" aria-label={`${on} of ${of}`}>
    {Array.from({ length: shown }, (_, i) => <i class={i < full ? 'on' : ''} />)}
  </span>
}

/** A small chart. It begins with the first known value. */
export function Spark({ of: all, kind = 'none', label }: { of: number[] | undefined; kind?: Kind; label: string }) {
  const of = all?.slice(Math.min(all.length - 2, all.findIndex((v) => v >= 0)))
  const known = of?.filter((v) => v >= 0)
  if (!of || !known || known.length === 0) return <svg class="spark" aria-hidden="true" />
  const top = Math.max(...known) || 1
  let d = ''
  let gap = true
  of.forEach((v, i) => {
    if (v < 0) { gap = true; return }
    d += `${gap ? 'M' : 'L'}${((116 * i) / (of.length - 1)).toFixed(1)} ${(21 - (19 * v) / top).toFixed(1)}${gap ? 'h-2h2' : ''}` // a single value is a dash
    gap = false
  })
  return <svg class={'spark ' + (kind === 'none' ? '' : kind)} viewBox="0 0 116 22" preserveAspectRatio="none" role="img" aria-label={label}><line x2="116" y1="21.5" y2="21.5" /><path d={d} /></svg>
}

/** The link from a finding to its steps in the manual. */
export const Help = ({ of }: { of: Finding }) =>
  (of.help?.startsWith('https://') ? <a class="nb help" href={of.help} target="_blank" rel="noreferrer">What to do</a> : null)

/** The one sentence that a screen begins with. */
export function Answer({ of, children }: { of?: Finding; children?: ComponentChildren }) {
  return <div class="answer">
    <div>
      <h2 class={of && of.text.length > 160 ? 'long' : ''}>{of ? <>{of.subject && <b>{unqualified(of.subject)}</b>} {unqualified(of.text)}</> : ' '}</h2>
      {(of?.more || of?.help) && <p>{unqualified(of.more ?? '')} <Help of={of} /></p>}
    </div>
    {children && <div class="acts">{children}</div>}
  </div>
}

export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return <div class="empty"><b>{title}</b>{children}</div>
}

export function Choice({ name, of, value, onChoose }: { name: string; of: [string, string][]; value: string; onChoose: (v: string) => void }) {
  return <span class="seg" role="group" aria-label={name}>
    {of.map(([v, text]) => <button type="button" aria-pressed={v === value} onClick={() => onChoose(v)}>{text}</button>)}
  </span>
}

export function Icon({ path, size = 10 }: { path: string; size?: number }) {
  return <svg width={size} height={size} viewBox="0 0 10 10" fill="none" stroke="currentColor" stroke-width="1.5" aria-hidden="true"><path d={path} /></svg>
}

/** A question that has opened in the page. It takes the focus and gives it back, and Escape closes it. */
export function Question({ title, close, children }: { title: string; close: () => void; children: ComponentChildren }) {
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null
    const first = box.current!.querySelector<HTMLElement>('input, select') ?? box.current!
    first.focus()
    return () => opener?.focus()
  }, [])
  return <div class="panel ask" role="dialog" aria-label={title} tabIndex={-1} ref={box} onKeyDown={(e) => e.key === 'Escape' && close()}><h3>{title}</h3>{children}</div>
}

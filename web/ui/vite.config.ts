import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { defineConfig } from 'vite'

// Assets are stored compressed, which keeps the binary small. The node serves NAME.gz as NAME.
function compressAssets() {
  for (const name of readdirSync('dist/assets')) {
    const path = `dist/assets/${name}`
    writeFileSync(`${path}.gz`, gzipSync(readFileSync(path), { level: 9 }))
    rmSync(path)
  }
}

// The page is served from any path that a proxy gives a node, so all addresses are relative. Names are fixed: what is built
// is committed, and the node says how long a browser may keep it.
export default defineConfig({
  base: './',
  plugins: [{ name: 'compress-assets', apply: 'build', writeBundle: compressAssets }],
  build: {
    target: 'es2022',
    assetsInlineLimit: 0,
    license: { fileName: 'LICENSES.txt' }, // of all libraries in the bundle
    modulePreload: { polyfill: false },
    rolldownOptions: { output: { entryFileNames: 'assets/weir.js', chunkFileNames: 'assets/[name].js', assetFileNames: 'assets/weir[extname]' } },
  },
  // `npm run dev` shows a node's data: WEIR_NODE=http://127.0.0.1:8081.
  server: { proxy: Object.fromEntries(['/weir', '/jobs'].map((p) => [p, process.env.WEIR_NODE ?? 'http://127.0.0.1:8081'])) },
})

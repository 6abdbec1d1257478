// Package azure registers the URLs of Azure Storage, for files, checkpoints and savepoints. Import it for that effect.
//
//	abfss://container@account.dfs.core.windows.net/path
//	wasbs://container@account.blob.core.windows.net/path
//
// abfs:// and wasb:// mean the same. All use the Blob service over TLS, which also serves accounts with a hierarchical namespace.
// Credentials come from [Configure], from the variables of Azure's command line, or from DefaultAzureCredential.
//
// A staged file consists of uncommitted blocks, and is published by committing their list if the blob is absent.
//
// Reading order: azure.go, container.go.
package azure

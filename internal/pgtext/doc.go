// Package pgtext has what PostgreSQL's dialect and PostgreSQL's wire protocol share: the text of values.
package pgtext

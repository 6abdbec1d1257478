// Package partialcommit lets a sink with many tables postpone the commits of some, without delaying the others.
package partialcommit

// Package units formats durations, sizes, counts and percentages for display, each in the largest unit that fits.
package units

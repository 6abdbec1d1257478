// Package javamath has the elementary functions of SQL for which package math is too far from java.lang.Math.
//
// Java's Sin, Cos, Tan, Exp, Log, Log10 and Pow are almost always correctly rounded, while those of package math are
// often off by one unit in the last place (ulp). So these functions compute with twice the precision, and round once.
//
// The extra precision comes from doubleDouble, a number that is the sum of two doubles, hi and lo. An "estimate" is a
// fast approximation with a known error bound; a "series" is a slow computation to almost the full double-double
// precision. halfPi is π/2 as a sum of three doubles, in decreasing size. Conditions of the form !(x < limit) are also
// true for NaN.
//
// Reading order: functions.go (those seven), doubledouble.go (the arithmetic), estimate.go (their fast paths),
// series.go (their slow paths), standard.go (inverse trigonometric and hyperbolic functions, which build on package
// math and may differ from Java's in the last digit). All are pure.
package javamath

// Package krblogin logs in to Kerberos for the clients of Kafka, HDFS and Weir's own API.
package krblogin

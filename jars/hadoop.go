package jars

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// hadoopModule begins the name of Flink's jar with the file system hdfs, and with what connectors use to configure Hadoop.
const hadoopModule = "flink-hadoop-fs-"

// yarnFolders are where YARN's default class path has Hadoop's jars, by the variable that a container gets.
var yarnFolders = [][2]string{{"HADOOP_COMMON_HOME", "common"}, {"HADOOP_HDFS_HOME", "hdfs"}, {"HADOOP_YARN_HOME", "yarn"}}

// hadoopJars returns the entries of HADOOP_CLASSPATH. In a container of YARN, the default is the machine's Hadoop.
func hadoopJars() []string {
	entries := slices.DeleteFunc(filepath.SplitList(os.Getenv("HADOOP_CLASSPATH")), func(entry string) bool { return entry == "" })
	if len(entries) > 0 || os.Getenv("CONTAINER_ID") == "" {
		return entries
	}
	for _, folder := range yarnFolders {
		home := os.Getenv(folder[0])
		dir := filepath.Join(home, "share", "hadoop", folder[1])
		if _, err := os.Stat(dir); home != "" && err == nil { // the machine may lack this part of Hadoop
			entries = append(entries, filepath.Join(dir, "*"), filepath.Join(dir, "lib", "*"))
		}
	}
	return entries
}

// withHadoop adds Hadoop and its configuration to the jars of the SDK, as Flink's scripts do. If there is no Hadoop,
// the job may bring its own. Flink's module for it is then returned separately, for the job's class loader.
func withHadoop(sdk []string) (classPath []string, module string) {
	hadoop := hadoopJars()
	classPath = slices.Concat(sdk, hadoop)
	for _, variable := range []string{"HADOOP_CONF_DIR", "YARN_CONF_DIR", "HBASE_CONF_DIR"} {
		if dir := os.Getenv(variable); dir != "" {
			classPath = append(classPath, dir)
		}
	}
	isModule := func(path string) bool { return strings.HasPrefix(filepath.Base(path), hadoopModule) }
	isHadoop := func(path string) bool { return strings.Contains(filepath.Base(path), "hadoop") && !isModule(path) }
	at := slices.IndexFunc(sdk, isModule)
	if at < 0 || len(hadoop) > 0 || slices.ContainsFunc(sdk, isHadoop) {
		return classPath, ""
	}
	return slices.Delete(classPath, at, at+1), sdk[at]
}

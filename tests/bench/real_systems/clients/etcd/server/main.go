// The etcd server, built from its makers' module, because Debian 12 and conda-forge have only version 3.4.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() {
	etcdmain.Main(os.Args)
}

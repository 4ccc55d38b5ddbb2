module etcd

go 1.25

require (
	go.etcd.io/etcd/client/v3 v3.6.18
	go.etcd.io/etcd/server/v3 v3.6.18
)

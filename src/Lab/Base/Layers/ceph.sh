#!/bin/sh
# Installs Ceph's daemons and its client in the Debian it runs in: ceph.sh MIRROR RELEASE
set -eu
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install ceph-mon ceph-mgr ceph-osd ceph-mds python3-cephfs iproute2

# Debian's bcrypt refuses to load in the manager's sub-interpreters, and then none of the manager's modules loads.
cd /usr/share/ceph/mgr
: >bcrypt.py
# A manager loads each module at each start, also those that are switched off.
rm -r alerts influx insights iostat localpool mirroring nfs osd_perf_query osd_support prometheus restful selftest snap_schedule stats \
    telegraf test_orchestrator zabbix
python3 -m compileall -q . >/dev/null
rm -rf /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*

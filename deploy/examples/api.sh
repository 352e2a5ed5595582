#!/bin/bash
# Examples of the REST API. They change settings and install updates, so run them against "./nanny demo", with what it prints:
#   url=ADDRESS password=PASSWORD bash deploy/examples/api.sh
: "${url:?}" "${password:?}"

# Sign in with a password, and get an access token. With a second factor, add -d totp=CODE.
token=$(curl -s "$url/connect/token" -d grant_type=password -d client_id=nanny-cli -d scope=api \
    -d username=admin -d password="$password" | jq -r .access_token)
api() { curl -s -H "Authorization: Bearer $token" "$@"; }

# Add a person who may update one cluster and read all. The answer has the password, once. Then create a token that may only read.
api "$url/api/people" \
    -d '{"user_name": "kim", "roles": [{"role": "viewer"}, {"role": "operator", "cluster": "lab"}]}' | jq '{user_name, roles}'
api "$url/api/tokens" \
    -d "{\"name\": \"dashboard\", \"scopes\": [\"view\"], \"expires_at\": \"$(date -u -d '+30 days' +%Y-%m-%dT%H:%M:%SZ)\"}" |
    jq '{name, scopes, expires_at}'

# All containers of one host. The filter is: proxmox_parent_host=='…' && proxmox_type=='lxc'
host=$(api "$url/api/agents?filter=proxmox_role%3D%3D'host'" | jq -r '.[0].id')
api "$url/api/agents?filter=proxmox_parent_host%3D%3D'$host'%26%26proxmox_type%3D%3D'lxc'" | jq '.[] | {id, name, status, os}'

# A filter with sorting and pages. The total is in the header X-Total-Count.
api -G "$url/api/agents" --data-urlencode "filter=status=='running' && (tags=='prod' || name~'SERVER')" \
    -d sort=-memory_bytes,name -d page=1 -d per_page=2 | jq '.[] | {name, ip_address, memory_bytes, tags}'

# Only some fields of each machine. This prints an inventory for Ansible. Put it into an executable file, with a token that only
# reads, and run: ansible all -i ./inventory.sh -m ping
api -G "$url/api/agents" \
    -d fields=id,name,ip_address,status,os,tags,proxmox_cluster,proxmox_node_name,proxmox_type,proxmox_vmid |
    jq '{_meta: {hostvars: map({(.name): {ansible_host: .ip_address, nanny: .}}) | add}, all: {hosts: map(.name)}}'

# The clusters with quorum, votes, HA, storages and resources. Then the newest metrics of one host.
api "$url/api/clusters" | jq '.[] | {name, quorate, votes, node_count, guest_count, guest_resources}'
api "$url/api/agents/$host/metrics" | jq '.points[-1] | {at, cpu_percent, memory_used_bytes, running_containers}'

# Set your own tags and notes; null removes them. Then have the agent read the guest again.
api -X PATCH "$url/api/agents/lxc-101" -d '{"tags": ["billing"], "notes": "Ask Kim before patching."}' | jq '{name, tags, notes}'
api -X POST "$url/api/agents/lxc-101/discover" | jq .

# Packages with pending security updates, and how many machines need each. The data is from the daily checks.
api "$url/api/updates/packages?security=true" | jq .

# Check one container for updates, and wait for the result.
operation=$(api "$url/api/patches" \
    -d '{"agent_id": "lxc-101", "mode": "dry-run"}' | jq -r .operation_id)
until api "$url/api/patches/$operation" | jq -e '.status | IN("pending", "running") | not'; do sleep 1; done
api "$url/api/patches/$operation" | jq '{status, packages_to_upgrade, total_count, failure}'

# Install exactly the updates that this check has listed, or nothing. Follow the output until the task ends.
apply=$(api "$url/api/patches" \
    -d "{\"agent_id\": \"lxc-101\", \"mode\": \"apply\", \"plan\": \"$operation\"}" | jq -r .operation_id)
api -N "$url/api/patches/$apply/output?follow=true" | tail -n 3
api "$url/api/patches?status=succeeded&mode=apply&per_page=5" | jq '.[] | {name, packages_upgraded}'

# Hold a package; expires_at is optional. Then check all containers for updates, as one batch.
api "$url/api/packages/exceptions" \
    -d '{"agent_id": "lxc-102", "package_names": ["lab-web"], "reason": "Until the maintenance window",
        "expires_at": "2099-01-01T00:00:00Z"}' |
    jq '{id, agent_id, expired}'
batch=$(api "$url/api/patches" -d '{"filter": "proxmox_type=='"'lxc'"'", "mode": "dry-run"}' | jq -r .id)
until api "$url/api/patches/batches/$batch" | jq -e .done >/dev/null; do sleep 1; done
api "$url/api/patches/batches/$batch" | jq '{total, counts}'

# Diagnose a container: why can't it be updated? This changes nothing.
diagnosis=$(api -i -X POST "$url/api/agents/lxc-103/diagnose" | tr -d '\r' | sed -n 's/^[Ll]ocation: //p')
until api "$url$diagnosis" | jq -e '.status | IN("pending", "running") | not' >/dev/null; do sleep 1; done
api "$url$diagnosis" | jq '.checks[] | {name, result, message}'

# All clusters, hosts and guests as a tree. Then all routes of the API.
api "$url/api/topology?format=text"
api "$url/openapi/v1.json" | jq '.paths | keys'

# To generate a client in TypeScript, save that document as openapi.json, and run:
#   npx @hey-api/openapi-ts --input openapi.json --output client
# tests/EndToEnd.Tests/GeneratedClient/patch.ts updates a container with such a client.

#!/bin/sh
# Waits until systemd has started all services, or given up on them.
until systemctl is-system-running --wait 2>/dev/null | grep -q 'running\|degraded'; do sleep 0.5; done

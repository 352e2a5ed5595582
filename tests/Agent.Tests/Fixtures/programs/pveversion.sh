#!/bin/sh
echo 'pve-manager/9.2.11/0000000000000000 (running kernel: 6.17.4-1-pve)'

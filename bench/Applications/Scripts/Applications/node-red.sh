# shellcheck shell=sh
# Configures Node-RED without telemetry, with flows that append to a file and return it: node-red.sh PORT
echo "ARGS=--settings /etc/node-red/settings.js --userDir /var/lib/node-red --port $1 flows.json" >/etc/default/node-red
echo 'module.exports = {telemetry: {enabled: false}, externalModules: {palette: {allowInstall: false}}};' >/etc/node-red/settings.js
cat >/var/lib/node-red/flows.json <<END
[{"id": "tab", "type": "tab"},
 {"id": "post", "z": "tab", "type": "http in", "url": "/words", "method": "post", "x": 0, "y": 0, "wires": [["append"]]},
 {"id": "append", "z": "tab", "type": "file", "filename": "words", "overwriteFile": "false", "x": 0, "y": 0, "wires": [["reply"]]},
 {"id": "get", "z": "tab", "type": "http in", "url": "/words", "method": "get", "x": 0, "y": 0, "wires": [["read"]]},
 {"id": "read", "z": "tab", "type": "file in", "filename": "words", "format": "utf8", "x": 0, "y": 0, "wires": [["reply"]]},
 {"id": "reply", "z": "tab", "type": "http response", "x": 0, "y": 0, "wires": []}]
END
chown -R node-red: /var/lib/node-red

#!/bin/sh
# A Maelstrom program for unique-ids that gives everybody the same id.
field() { printf '%s\n' "$line" | sed "s/.*\"$1\": *\"\{0,1\}\([A-Za-z0-9_-]*\).*/\1/"; }
while read -r line; do
    body="\"type\": \"$(field type)_ok\", \"in_reply_to\": $(field msg_id), \"id\": 1"
    echo "{\"src\": \"$(field dest)\", \"dest\": \"$(field src)\", \"body\": {$body}}"
done

#!/bin/sh -e
# The sample store, which stands for your own image. POST ?NAME keeps a file, and GET lists the files.
respond() { printf 'Status: %s\r\nContent-Type: text/plain\r\n\r\n%s\n' "$1" "$2"; }

cd /data
case "$REQUEST_METHOD $QUERY_STRING" in
'GET health') respond '200 OK' ok ;;
'GET ') names=$(ls) && respond '200 OK' "$names" ;;
'POST ' | 'POST '*[!a-z0-9-]*) respond '400 Bad Request' 'A name has small letters, digits and hyphens.' ;;
'POST '*)
    # The whole file is on the disk before the response.
    if head -c "$CONTENT_LENGTH" >".$$" && sync ".$$" && mv ".$$" "./$QUERY_STRING" && sync .; then
        respond '200 OK' stored
    else
        respond '507 Insufficient Storage' 'The file is not stored.'
    fi
    ;;
*) respond '404 Not Found' 'There is no such page.' ;;
esac

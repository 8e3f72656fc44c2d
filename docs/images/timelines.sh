#!/bin/sh
# Draws gap.svg and overlap.svg from "schedctl schedule explain". Run from the root after "make programs".
set -eu

lane() {
    echo "# $1"
    shift
    bin/schedctl schedule explain --timezone America/New_York --output json "$@"
}

gap() { lane "$@" --from 2026-03-08T01:00 --to 2026-03-08T05:00; }
overlap() { lane "$@" --from 2026-11-01T00:00 --to 2026-11-01T03:00; }

{
    gap 'next-valid' --cron '30 1,2,4 * * *' --all
    gap 'skip' --cron '30 1,2,4 * * *' --all --dst-gap skip
    gap 'shift' --cron '30 1,2,4 * * *' --all --dst-gap shift
    gap 'interval-like: */40' --cron '*/40 * * * *'
} | awk -f docs/images/timeline.awk >docs/images/gap.svg

{
    overlap 'auto, first' --cron '30 0,1,2 * * *' --all
    overlap 'last' --cron '30 0,1,2 * * *' --all --dst-repeat last
    overlap 'both' --cron '30 0,1,2 * * *' --all --dst-repeat both
    overlap 'auto, interval-like: */30' --cron '*/30 * * * *' --all
} | awk -f docs/images/timeline.awk >docs/images/overlap.svg

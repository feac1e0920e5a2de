#!/bin/sh
# Prints what a machine is. Changes nothing.

. ./node-facts.sh
. ./machine-facts.sh

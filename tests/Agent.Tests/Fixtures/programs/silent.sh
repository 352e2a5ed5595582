#!/bin/sh
# A command that succeeds and prints nothing.

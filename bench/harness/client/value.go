package main

import (
	"bytes"
	"math/rand"
	"strconv"
)

// Reads jump about among the keys that exist: a prime, so that they meet every key before they come back to one.
const readStride = 7_919

// nameOf is the key of the n-th operation.
func (c config) nameOf(n int64) string {
	if c.atRandom {
		n = rand.Int63n(c.keys)
	} else if c.operation == "read" || c.operation == "lose" {
		n = n * readStride % c.keys
	}
	if c.oneToken {
		return c.prefix + "-" + strconv.FormatInt(n, 10)
	}
	return c.prefix + "." + strconv.FormatInt(n, 10)
}

// proposalOf is the value that a create sends. One that is to lose sends another value than the key has.
func (c config) proposalOf(name string) []byte {
	if c.operation == "lose" {
		return c.valueOf("late")
	}
	return c.valueOf(name)
}

// valueOf is the value that belongs to a name, so that a read can tell it from every other: a JSON string, which can stand
// in a batch as it is.
func (c config) valueOf(name string) []byte {
	value := bytes.Repeat([]byte{'x'}, c.valueBytes)
	value[0] = '"'
	copy(value[1:], name)
	value[len(value)-1] = '"'
	return value
}

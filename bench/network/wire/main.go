// Command wire connects hosts, which are network namespaces, through one network device each. What a host sends reaches
// another after a delay. The program ends when standard input does.
//
//	wire host1 host2 client
//
// The devices belong to the hosts whose addresses end in 1, 2, 3 and so on. Standard input takes these commands:
//
//	250us  sets the delay
//	2+5ms  adds to the delay between one host and all others
//	1-2    cuts the link between two hosts, which then holds their packets back
//	mend   mends all links, and sends on the packets that they held
package main

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// From linux/if_tun.h.
const (
	setInterface  = 0x400454ca
	setOffload    = 0x400454d0
	packetsOnly   = 0x0001 | 0x1000 // no Ethernet, and no packet information
	withHeader    = 0x4000
	offloadToPeer = 0x01 | 0x02 | 0x04 // checksums, and segments of TCP
)

// Each packet comes with a header that says what a network card would still have to do. The other device takes it as it is,
// so large packets cross in one piece, as they do between real cards and the programs behind them.
const (
	headerBytes    = 10
	ipHeaderBytes  = 20
	lastOfTargetAt = headerBytes + 19
	packetBytesMax = headerBytes + 65_535
)

type packet struct {
	due time.Time
	link
	bytes []byte
}

// link is one direction between two hosts, by their places from 0.
type link struct{ from, to int }

// state is what the commands have set.
type state struct {
	delay time.Duration
	added map[int]time.Duration // by the place of a host
	cut   map[link]bool
}

// From poll.h.
const readable = 0x01

type polled struct {
	file           int32
	wanted, events int16
}

// main is one loop on one thread: the wire shares the processor with what is measured, and goroutines that wake each other
// for every packet take a large part of it.
func main() {
	var polls []polled
	for _, name := range os.Args[1:] {
		file, err := open(name)
		if err != nil {
			fail("the network device "+name, err)
		}
		polls = append(polls, polled{file: int32(file), wanted: readable})
	}
	polls = append(polls, polled{file: int32(syscall.Stdin), wanted: readable})
	hosts, input := polls[:len(polls)-1], &polls[len(polls)-1]
	buffer := make([]byte, packetBytesMax)
	now := state{cut: map[link]bool{}, added: map[int]time.Duration{}}
	// The first packet is due first.
	var queue []packet
	// TCP sends no more than a window without an answer, which bounds these.
	var held []packet
	for {
		wait(polls, queue)
		if input.events != 0 {
			now.obey(readCommands(buffer))
			queue, held = append(held, queue...), nil
		}
		for from, host := range hosts {
			if host.events == 0 {
				continue
			}
			bytes := buffer[:transfer(syscall.SYS_READ, host.file, buffer)]
			if to := targetOf(bytes); to >= 0 && to < len(hosts) {
				due := time.Now().Add(now.delay + now.added[from] + now.added[to])
				queue = insert(queue, packet{due, link{from, to}, append([]byte(nil), bytes...)})
			}
		}
		for ; len(queue) > 0 && time.Until(queue[0].due) <= 0; queue = queue[1:] {
			if now.cut[queue[0].link] {
				held = append(held, queue[0])
				continue
			}
			// A host that is not up yet takes no packets, and they are lost.
			transfer(syscall.SYS_WRITE, hosts[queue[0].to].file, queue[0].bytes)
		}
	}
}

// insert puts a packet behind those that are due no later.
func insert(queue []packet, one packet) []packet {
	queue = append(queue, one)
	for at := len(queue) - 1; at > 0 && queue[at-1].due.After(one.due); at-- {
		queue[at], queue[at-1] = queue[at-1], one
	}
	return queue
}

// open makes a network device that lasts as long as this process.
func open(name string) (int, error) {
	file, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_NONBLOCK, 0)
	if err != nil {
		return 0, err
	}
	request := struct {
		name  [syscall.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}{flags: packetsOnly | withHeader}
	copy(request.name[:syscall.IFNAMSIZ-1], name)
	if _, _, code := syscall.Syscall(syscall.SYS_IOCTL, uintptr(file), setInterface, uintptr(unsafe.Pointer(&request))); code != 0 {
		return 0, code
	}
	if _, _, code := syscall.Syscall(syscall.SYS_IOCTL, uintptr(file), setOffload, offloadToPeer); code != 0 {
		return 0, code
	}
	return file, nil
}

// wait returns once a file is readable, or the first packet is due. Go's own timers are late by up to a millisecond.
func wait(polls []polled, queue []packet) {
	left := time.Second
	if len(queue) > 0 {
		left = time.Until(queue[0].due)
	}
	if left < 0 {
		left = 0
	}
	timeout := syscall.NsecToTimespec(int64(left))
	// If a signal ends it early, no file has events.
	_, _, _ = syscall.RawSyscall6(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&polls[0])), uintptr(len(polls)), uintptr(unsafe.Pointer(&timeout)), 0, 0, 0)
}

// transfer reads or writes without waking Go's scheduler. It returns the number of bytes, 0 after an error.
func transfer(call uintptr, file int32, bytes []byte) int {
	size, _, code := syscall.RawSyscall(call, uintptr(file), uintptr(unsafe.Pointer(&bytes[0])), uintptr(len(bytes)))
	if code != 0 {
		return 0
	}
	return int(size)
}

// targetOf returns the host that a packet of IPv4 is sent to, and -1 for other packets.
func targetOf(bytes []byte) int {
	if len(bytes) < headerBytes+ipHeaderBytes || bytes[headerBytes]>>4 != 4 {
		return -1
	}
	return int(bytes[lastOfTargetAt]) - 1
}

// readCommands returns the words on standard input, or ends the program at its end.
func readCommands(buffer []byte) []string {
	words := strings.Fields(string(buffer[:transfer(syscall.SYS_READ, int32(syscall.Stdin), buffer)]))
	if len(words) == 0 {
		os.Exit(0)
	}
	return words
}

func (s *state) obey(commands []string) {
	for _, command := range commands {
		var one, other int
		if command == "mend" {
			s.cut = map[link]bool{}
		} else if _, err := fmt.Sscanf(command, "%d-%d", &one, &other); err == nil {
			s.cut[link{one - 1, other - 1}], s.cut[link{other - 1, one - 1}] = true, true
		} else if _, err := fmt.Sscanf(command, "%d+%dms", &one, &other); err == nil {
			s.added[one-1] = time.Duration(other) * time.Millisecond
		} else if s.delay, err = time.ParseDuration(command); err != nil {
			fail("the command "+command, err)
		}
	}
}

func fail(what string, err error) {
	fmt.Fprintf(os.Stderr, "wire: %s: %v\n", what, err)
	os.Exit(1)
}

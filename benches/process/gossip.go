// The node of gossip.py in Go, with the same arguments: go build gossip.go
package main

import (
	"encoding/json"
	"log"
	"math"
	"os"
	"sort"
	"strconv"
	"sync"
	"time"
)

var attempts = map[string]int{"none": math.MaxInt, "send-once": 1, "give-up": 3}

type request struct {
	Src  string
	Body struct {
		Type     string
		MsgID    int    `json:"msg_id"`
		NodeID   string `json:"node_id"`
		Topology map[string][]string
		Message  int
		Messages []int
	}
}

type object map[string]any

type node struct {
	sync.Mutex
	attempts  int
	name      string
	neighbors []string
	messages  map[int]bool
	// By neighbor and message: how often it was sent.
	unacknowledged map[string]map[int]int
}

func sorted[V any](set map[int]V) []int {
	keys := make([]int, 0, len(set))
	for key := range set {
		keys = append(keys, key)
	}
	sort.Ints(keys)
	return keys
}

func (n *node) send(dest string, body object) {
	if err := json.NewEncoder(os.Stdout).Encode(object{"src": n.name, "dest": dest, "body": body}); err != nil {
		log.Fatal(err)
	}
}

func (n *node) learn(message int, source string) {
	if n.messages[message] {
		return
	}
	n.messages[message] = true
	for _, neighbor := range n.neighbors {
		if neighbor != source {
			n.unacknowledged[neighbor][message] = 0
		}
	}
}

func (n *node) gossip() {
	n.Lock()
	defer n.Unlock()
	for _, neighbor := range n.neighbors {
		waiting := n.unacknowledged[neighbor]
		messages := sorted(waiting)
		for _, message := range messages {
			waiting[message]++
			if waiting[message] == n.attempts {
				delete(waiting, message)
			}
		}
		if len(messages) > 0 {
			n.send(neighbor, object{"type": "gossip", "messages": messages})
		}
	}
}

func (n *node) handle(r request) {
	n.Lock()
	defer n.Unlock()
	reply := object{"type": r.Body.Type + "_ok", "in_reply_to": r.Body.MsgID}
	switch r.Body.Type {
	case "init":
		n.name = r.Body.NodeID
	case "topology":
		n.neighbors = r.Body.Topology[n.name]
		sort.Strings(n.neighbors)
		for _, neighbor := range n.neighbors {
			n.unacknowledged[neighbor] = map[int]int{}
			for message := range n.messages {
				n.unacknowledged[neighbor][message] = 0
			}
		}
	case "broadcast":
		n.learn(r.Body.Message, r.Src)
	case "read":
		reply["messages"] = sorted(n.messages)
	case "gossip":
		for _, message := range r.Body.Messages {
			n.learn(message, r.Src)
		}
		reply = object{"type": "gossip_ok", "messages": r.Body.Messages}
	case "gossip_ok":
		for _, message := range r.Body.Messages {
			delete(n.unacknowledged[r.Src], message)
		}
		return
	}
	n.send(r.Src, reply)
}

func main() {
	arguments := []string{"none", "500"}
	copy(arguments, os.Args[1:])
	milliseconds, err := strconv.Atoi(arguments[1])
	if err != nil || attempts[arguments[0]] == 0 {
		log.Fatal("usage: gossip [none|send-once|give-up [MILLISECONDS]]")
	}
	n := &node{attempts: attempts[arguments[0]], messages: map[int]bool{}, unacknowledged: map[string]map[int]int{}}
	go func() {
		for {
			time.Sleep(time.Duration(milliseconds) * time.Millisecond)
			n.gossip()
		}
	}()
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var r request
		if err := input.Decode(&r); err != nil {
			log.Fatal(err)
		}
		n.handle(r)
	}
}

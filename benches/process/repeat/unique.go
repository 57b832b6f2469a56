// A node for unique-ids that shows its chance: see ../repeat.py.
package main

import (
	"bufio"
	secure "crypto/rand"
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"time"
)

type message struct {
	Src  string         `json:"src"`
	Dest string         `json:"dest"`
	Body map[string]any `json:"body"`
}

func send(src, dest string, body map[string]any) {
	// The large one keeps the collector at work.
	bytes := make([]byte, 1<<18)
	secure.Read(bytes[:16])
	order := ""
	for key := range map[string]bool{"a": true, "b": true, "c": true} {
		order += key
	}
	body["id"] = fmt.Sprintf("%x %d %d %p %s", bytes[:16], os.Getpid(), time.Now().UnixNano(), &bytes[0], order)
	json.NewEncoder(os.Stdout).Encode(message{src, dest, body})
}

func tick(me string) {
	for {
		time.Sleep(time.Duration(150+rand.Intn(150)) * time.Millisecond)
		send(me, fmt.Sprint("n", 1+rand.Intn(3)), map[string]any{"type": "tick"})
	}
}

func answer(request message) {
	time.Sleep(time.Duration(rand.Intn(4000)) * time.Microsecond)
	send(request.Dest, request.Src, map[string]any{"type": fmt.Sprint(request.Body["type"], "_ok"), "in_reply_to": request.Body["msg_id"]})
}

func main() {
	rand.Seed(time.Now().UnixNano())
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var request message
		json.Unmarshal(lines.Bytes(), &request)
		if request.Body["type"] == "init" {
			go tick(request.Dest)
		}
		if request.Body["msg_id"] != nil {
			go answer(request)
		}
	}
}

// Sets this host's tag "version", announces it with an event and prints the members.
//
//	go run deploy.go VERSION
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

type fields map[string]any

var client = http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DialContext: dial}}

func dial(ctx context.Context, _, _ string) (net.Conn, error) {
	path := os.Getenv("SOCKET")
	if path == "" {
		path = "/run/muster/muster.sock"
	}
	return new(net.Dialer).DialContext(ctx, "unix", path)
}

func call(command string, request fields, reply any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	response, err := client.Post("http://localhost/v1/commands/"+command, "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s: %s: %s", command, response.Status, text)
	}
	return json.NewDecoder(response.Body).Decode(&reply)
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: deploy VERSION")
	}
	if err := call("tags", fields{"Tags": fields{"version": os.Args[1]}}, nil); err != nil {
		log.Fatal(err)
	}
	if err := call("event", fields{"Name": "deployed", "Payload": os.Args[1]}, nil); err != nil {
		log.Fatal(err)
	}
	var list struct {
		Members []struct {
			Name string
			Tags map[string]string
		}
	}
	if err := call("members", fields{}, &list); err != nil {
		log.Fatal(err)
	}
	for _, member := range list.Members {
		fmt.Println(member.Name, member.Tags["version"])
	}
}

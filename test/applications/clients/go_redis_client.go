// Loads a script on every node with go-redis' cluster client, runs it by its SHA-1 and prints the result.
// The arguments are the addresses of the nodes.
package main

import (
	"fmt"
	"log"
	"os"

	redis "gopkg.in/redis.v5"
)

func main() {
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: os.Args[1:]})
	script := redis.NewScript("return redis.call('INCRBY', KEYS[1], ARGV[1])")
	err := client.ForEachNode(func(node *redis.Client) error {
		if err := script.Load(node).Err(); err != nil {
			return err
		}
		return script.Exists(node).Err()
	})
	if err != nil {
		log.Fatal(err)
	}
	result, err := script.EvalSha(client, []string{"counter"}, 2).Result()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result)
}

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// encoded passes messages on as bytes, so that this program needs no generated code.
type encoded struct{}

func (encoded) Name() string                        { return "proto" }
func (encoded) Marshal(message any) ([]byte, error) { return message.([]byte), nil }

func (encoded) Unmarshal(data []byte, message any) error {
	*message.(*[]byte) = data
	return nil
}

// field appends a field of bytes to a protobuf message.
func field(message []byte, number byte, content []byte) []byte {
	return append(binary.AppendUvarint(append(message, number<<3|2), uint64(len(content))), content...)
}

// shoal calls an agent with the token in the variable TOKEN.
func shoal(address string, isWrite bool, value []byte) call {
	connection := must(grpc.Dial(address, grpc.WithInsecure(), grpc.WithDefaultCallOptions(grpc.ForceCodec(encoded{}))))
	authorized := metadata.AppendToOutgoingContext(context.Background(), "authorization", "Bearer "+os.Getenv("TOKEN"))
	return func(key int) error {
		name := fmt.Sprintf("key:%d", key)
		request := field(field(nil, 1, []byte("bench")), 2, []byte(name))
		var answer []byte
		if isWrite {
			return connection.Invoke(authorized, "/shoal.v1.Shoal/SetEntry", field(request, 3, value), &answer)
		}
		err := connection.Invoke(authorized, "/shoal.v1.Shoal/GetEntry", request, &answer)
		if err == nil && len(answer) < len(value) {
			return errors.New(name + " is missing")
		}
		return err
	}
}

apiVersion: v2
name: hello
description: A small web server with a generated token
version: 1.0.0
appVersion: "1.0"

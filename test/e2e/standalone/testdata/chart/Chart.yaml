apiVersion: v2
name: address
version: 1.0.0

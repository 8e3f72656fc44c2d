"""Stands in for kube-proxy: proxy.py CA.pem

Listens on each ClusterIP, and forwards each connection to a random endpoint that is ready.
"""
import asyncio
import json
import random
import ssl
import sys
import urllib.request

CONTEXT = ssl.create_default_context(cafile=sys.argv[1])
endpoints = {}


def items(path):
    request = urllib.request.Request(f"https://127.0.0.1:6443/{path}", headers={"Authorization": "Bearer test"})
    with urllib.request.urlopen(request, context=CONTEXT) as response:
        return json.load(response)["items"]


def read_endpoints():
    """Maps each ClusterIP and port to the addresses and ports behind it."""
    ready = {}
    for each in items("apis/discovery.k8s.io/v1/endpointslices"):
        service = each["metadata"]["namespace"], each["metadata"]["labels"]["kubernetes.io/service-name"]
        for port in each.get("ports") or []:
            ready.setdefault((*service, port["name"]), []).extend(
                (endpoint["addresses"][0], port["port"])
                for endpoint in each.get("endpoints") or [] if endpoint["conditions"].get("ready"))
    return {
        (each["spec"]["clusterIP"], port["port"]):
            ready.get((each["metadata"]["namespace"], each["metadata"]["name"], port.get("name", "")))
        for each in items("api/v1/services") if each["spec"]["clusterIP"] != "None"
        for port in each["spec"]["ports"]
    }


async def copy(reader, writer):
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    except OSError:
        pass  # Either side can disappear at any time.
    finally:
        writer.close()


async def forward(reader, writer):
    try:
        target = random.choice(endpoints.get(writer.get_extra_info("sockname")) or [])
        target_reader, target_writer = await asyncio.open_connection(*target)
    except (IndexError, OSError):
        writer.close()
        return
    await asyncio.gather(copy(reader, target_writer), copy(target_reader, writer))


async def main():
    global endpoints
    servers = {}
    while True:
        try:
            endpoints = await asyncio.to_thread(read_endpoints)
        except OSError as error:
            print(error, flush=True)
        for address in endpoints.keys() - servers.keys():
            servers[address] = await asyncio.start_server(forward, *address)
        await asyncio.sleep(0.5)


asyncio.run(main())

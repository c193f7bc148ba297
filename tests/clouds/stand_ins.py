"""Stand-ins on loopback: moto for EC2 and S3, and a small server for the metadata services and Cloud Storage."""

import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import boto3  # type: ignore[import-untyped, import-not-found, unused-ignore]
from rig.api import Api
from rig.process import Process
from rig.wait import eventually

MOTO = "http://127.0.0.1:5000"
SMALL = "http://127.0.0.1:5001"
REGION = "eu-west-1"
BUCKET = "backups"
GOOGLE_TOKEN = "token-of-the-machine"
OBJECT = "from Cloud Storage\n"


def policy(statement: dict[str, Any]) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement}]})


def client(service: str, key: str = "made-up", secret: str = "made-up") -> Any:
    return boto3.client(
        service, endpoint_url=MOTO, region_name=REGION, aws_access_key_id=key, aws_secret_access_key=secret
    )


class Aws:
    """An account with a subnet on loopback, a bucket, and a role that has only the rights that the manual names."""

    def __init__(self, log: Path) -> None:
        self.process = Process([sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", "5000"], log)
        eventually("moto", lambda: Api(MOTO).ask("GET", "/moto-api/").status == 200)
        iam = client("iam")
        iam.create_user(UserName="test")
        iam.put_user_policy(UserName="test", PolicyName="all", PolicyDocument=policy({"Action": "*", "Resource": "*"}))
        own = iam.create_access_key(UserName="test")["AccessKey"]
        self.ec2, self.s3 = (client(service, own["AccessKeyId"], own["SecretAccessKey"]) for service in ("ec2", "s3"))

        trust = policy({"Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}})
        role = iam.create_role(RoleName="agent", AssumeRolePolicyDocument=trust)["Role"]["Arn"]
        rights = ["ec2:DescribeInstances", "s3:ListBucket", "s3:PutObject", "s3:DeleteObject"]
        allowed = policy({"Action": rights, "Resource": "*"})
        iam.put_role_policy(RoleName="agent", PolicyName="agent", PolicyDocument=allowed)
        self.role = client("sts").assume_role(RoleArn=role, RoleSessionName="agent")["Credentials"]

        network = self.ec2.create_vpc(CidrBlock="127.0.0.0/16")["Vpc"]["VpcId"]
        self.subnet = self.ec2.create_subnet(VpcId=network, CidrBlock="127.0.0.0/24")["Subnet"]["SubnetId"]
        self.s3.create_bucket(Bucket=BUCKET, CreateBucketConfiguration={"LocationConstraint": REGION})
        # From here on, moto checks the signature and the rights of every request.
        Api(MOTO).call("/moto-api/reset-auth", b"0", "POST")

    def launch(self, ip: str, role: str) -> str:
        """Returns the id of a new instance with the tag `role`."""
        tags = [{"ResourceType": "instance", "Tags": [{"Key": "role", "Value": role}]}]
        started = self.ec2.run_instances(
            ImageId="ami-1", MinCount=1, MaxCount=1, SubnetId=self.subnet, PrivateIpAddress=ip, TagSpecifications=tags
        )
        return str(started["Instances"][0]["InstanceId"])

    def backups(self) -> list[str]:
        """The keys in the bucket, oldest first."""
        return sorted(one["Key"] for one in self.s3.list_objects_v2(Bucket=BUCKET).get("Contents", []))


def serve_the_rest(role: dict[str, str]) -> None:
    """Answers at `SMALL` until the script ends."""
    keys = {name: role[name] for name in ("AccessKeyId", "SecretAccessKey")} | {"Token": role["SessionToken"]}
    of_aws = ("x-aws-ec2-metadata-token", "session")
    # Each path has the header that it needs, and its answer.
    answers = {
        "/latest/api/token": (("x-aws-ec2-metadata-token-ttl-seconds", "60"), "session"),
        "/latest/dynamic/instance-identity/document": (of_aws, json.dumps({"region": REGION})),
        "/latest/meta-data/iam/security-credentials/": (of_aws, "agent"),
        "/latest/meta-data/iam/security-credentials/agent": (of_aws, json.dumps(keys)),
        "/computeMetadata/v1/instance/service-accounts/default/token": (
            ("metadata-flavor", "Google"),
            json.dumps({"access_token": GOOGLE_TOKEN}),
        ),
        "/storage/v1/b/shop/o/app%2Fgreeting?alt=media": (("authorization", f"Bearer {GOOGLE_TOKEN}"), OBJECT),
    }

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            (header, value), text = answers.get(self.path, (("", ""), ""))
            status = 404 if not text else 200 if self.headers.get(header) == value else 401
            body = text.encode() if status == 200 else b""
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_PUT = do_GET

        def log_message(self, format: str, *args: Any) -> None:
            pass

    threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", 5001), Handler).serve_forever, daemon=True).start()

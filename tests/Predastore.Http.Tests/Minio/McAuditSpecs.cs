using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Metadata;
using Predastore.Http.Logs;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Minio;

public sealed class McAuditSpecs(IamDoor iam) : IClassFixture<IamDoor>, IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Audit_of_mc_admin_should_name_users_groups_policies_and_keys_and_no_secret()
    {
        await iam.DoneAsync("CreateUser", ("UserName", "ann"));
        await iam.DoneAsync("CreateGroup", ("GroupName", "team"));
        (string Method, string Call, string Body, string Row, string Line)[] steps =
        [
            ("POST", "idp/builtin/policy/attach", """{"user": "ann", "policies": ["readwrite", "readonly"]}""",
                "user ann, policy readwrite, policy readonly", "UserName=ann PolicyName=readwrite,readonly"),
            ("POST", "idp/builtin/policy/detach", """{"user": "ann", "policies": ["readonly"]}""",
                "user ann, policy readonly", "UserName=ann PolicyName=readonly"),
            ("PUT", "set-user-or-group-policy?isGroup=true&policyName=readonly&userOrGroup=team", "",
                "group team, policy readonly", "PolicyName=readonly GroupName=team"),
            ("PUT", "add-service-account", """{"targetUser": "ann", "accessKey": "service", "secretKey": "service-secret"}""",
                "access key service of ann", "UserName=ann AccessKeyId=service"),
            ("DELETE", "delete-service-account?accessKey=service", "", "access key service of ann", "AccessKeyId=service"),
        ];

        await using (AuditLog log = AuditLog.Open(_file, NullLogger.Instance))
        await using (WireDoor door = await WireDoor.StartAsync(
            beside: iam.Door, change: options => options with { AuditLog = log }))
        {
            foreach ((string method, string call, string body, string row, _) in steps)
            {
                string[] target = call.Split('?', '&');
                byte[] bytes = body.Length > 0 ? McCipher.Seal(WireDoor.Main.Secret, Encoding.UTF8.GetBytes(body)) : [];
                S3Call sent = door.Call(method, $"/minio/admin/v3/{target[0]}", bytes) with
                {
                    Query = target[1..],
                    Unsigned = [("User-Agent", "madmin-go")],
                };
                Assert.InRange((await sent.SendAsync()).Status, 200, 204);
                QueryResult audit = await door.Store.QueryAsync(new Query { ListAudit = new ListAudit { Limit = 1 } }, default);
                Assert.Equal(row, audit.Audit[0].Target);
            }
        }

        Assert.Equal(
            steps.Select(step => step.Line).Order(),
            File.ReadLines(_file).Select(line => $"{JsonNode.Parse(line)!["target"]}").Order());
    }
}

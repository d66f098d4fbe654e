using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Tests.Iam;

public sealed class IamAuditSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Account = "arn:aws:iam::111111111111";

    [Fact]
    public async Task Row_should_name_the_account_key_or_policy_that_was_changed()
    {
        JsonObject made = await door.AdminAsync("CreateAccount", ("AccountName", "red"));
        Assert.Equal($"account {made["Account"]!["AccountId"]}", await LastTargetAsync());

        await door.UserAsync("ann");
        JsonObject key = await door.AdminAsync("AddKey", ("UserName", "ann"), ("MayRead.member.1", "photos"));
        Assert.Equal($"{Account}:user/ann, limited key {key["AccessKeyId"]}, may read photos", await LastTargetAsync());

        await door.DoneAsync("DeleteAccessKey", ("UserName", "ann"), ("AccessKeyId", $"{key["AccessKeyId"]}"));
        Assert.Equal($"{Account}:user/ann, key {key["AccessKeyId"]}", await LastTargetAsync());

        const string Policy = "arn:aws:iam::aws:policy/AmazonS3FullAccess";
        await door.DoneAsync("AttachUserPolicy", ("UserName", "ann"), ("PolicyArn", Policy));
        Assert.Equal($"{Account}:user/ann, policy {Policy}", await LastTargetAsync());
    }

    private async Task<string> LastTargetAsync()
    {
        var query = new Query { ListAudit = new ListAudit { Limit = 1 } };
        return (await door.Door.Gate.Store.QueryAsync(query, CancellationToken.None)).Audit[0].Target;
    }
}

using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>The keys of removed accounts, and the others that could once do more than they were given.</summary>
public sealed class KeyReviewSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    [Fact]
    public async Task Removed_account_should_take_its_keys_and_sessions_along()
    {
        (string account, AccessKey key) = await AccountAsync();
        AccessKey[] callers = [key, await door.GroundlessSessionAsync(key),
            await door.SessionAsync(key, "AssumeRole")];
        Assert.Equal(["200", "200", "200"], await Task.WhenAll(callers.Select(door.ListAsync)));
        await door.AdminInAsync(MainAccount, "DeleteAccount", $"AccountId={account}");
        Assert.Equal([Ended, Ended, Ended], await Task.WhenAll(callers.Select(door.ListAsync)));
        Assert.DoesNotContain(key.Id, (await ReviewAsync()).Keys);
    }

    [Fact]
    public async Task Key_that_was_left_without_an_account_should_not_work_and_be_listed_and_removable()
    {
        (string account, AccessKey key) = await AccountAsync();
        QueryResult now = await door.Door.Store.QueryAsync(
            new Query { FindIdentities = new FindIdentities() }, CancellationToken.None);
        var change = new ChangeIdentities
        {
            Expected = now.IdentitiesChanged,
            Deletes = { new IdentityName { Kind = IdentityType.IdentityAccount, Id = account } },
        };
        await door.Door.Store.ExecuteAsync(new Command { ChangeIdentities = change }, CancellationToken.None);

        Assert.Equal(Ended, await door.ListAsync(key));
        Assert.Contains("account was removed", (await ReviewAsync())[key.Id], StringComparison.Ordinal);
        await door.AdminInAsync(account, "RemoveKey", $"AccessKeyId={key.Id}");
        Assert.DoesNotContain(key.Id, (await ReviewAsync()).Keys);
    }

    [Fact]
    public async Task Advice_should_quote_the_key_id_for_a_shell()
    {
        await door.AdminAsync("AddKey", Form("AccessKeyId=a;$b", "SecretAccessKey=a-long-secret", "MayRead.member.1=photos"));

        JsonNode? key = (await door.AdminAsync("ListKeysToReview"))["Keys"]!.AsArray()
            .Single(one => $"{one!["AccessKeyId"]}" == "a;$b");

        Assert.EndsWith("--id 'a;$b'", $"{key!["Advice"]}");
    }

    [Theory]
    [InlineData("Deny", "s3:*", "*", "'StringEquals': {'s3:object-lock-mode': 'COMPLIANCE'}", "s3:object-lock-mode")]
    [InlineData("Allow", "iam:*", "*", "'ArnNotEquals': {'iam:PolicyARN': 'arn:aws:iam::aws:policy/A'}", "iam:policyarn")]
    [InlineData("Deny", "s3:Delete*", "arn:aws:s3:::b/secret/*", "", "DeleteObjects")]
    [InlineData("Deny", "s3:Delete*", "arn:aws:s3:::b/*", "", null)]
    [InlineData("Allow", "s3:*", "*", "'StringEquals': {'s3:RequestObjectTag/a': 'b'}", null)]
    [InlineData("Deny", "s3:*", "*", "'StringEquals': {'s3:prefix': 'b'}", null)]
    public async Task Review_should_list_the_keys_whose_policies_did_not_hold(
        string effect, string action, string resource, string condition, string? reason)
    {
        (_, AccessKey key) = await door.UserWithAsync(Statement(effect, action, resource, condition));
        Dictionary<string, string> found = await ReviewAsync();
        Assert.Equal(reason is not null, found.ContainsKey(key.Id));
        Assert.Contains(reason ?? "", found.GetValueOrDefault(key.Id, ""), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Review_should_list_limited_root_keys_of_every_account_also_during_the_upgrade()
    {
        (string account, AccessKey whole) = await AccountAsync();
        string limited = $"{(await door.AdminInAsync(account, "AddKey", "MayRead.member.1=demo"))["AccessKeyId"]}";
        foreach (Dictionary<string, string> found in new[] { await ReviewAsync(), await door.AtLevelTwoAsync(ReviewAsync) })
            Assert.Equal((true, false), (found.ContainsKey(limited), found.ContainsKey(whole.Id)));
    }

    private async Task<Dictionary<string, string>> ReviewAsync()
        => (await door.AdminInAsync(MainAccount, "ListKeysToReview"))["Keys"]!.AsArray()
            .ToDictionary(key => $"{key!["AccessKeyId"]}", key => $"{key!["Reason"]}");

    private async Task<(string Id, AccessKey Key)> AccountAsync()
    {
        string id =
            $"{(await door.AdminInAsync(MainAccount, "CreateAccount", $"AccountName={NewName()}"))["Account"]!["AccountId"]}";
        JsonObject key = await door.AdminInAsync(id, "AddKey");
        return (id, new AccessKey($"{key["AccessKeyId"]}", $"{key["SecretAccessKey"]}", WireDoor.Main.Account));
    }
}

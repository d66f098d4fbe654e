using System.Security.Cryptography;
using System.Text;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>Saving a policy that somebody else has changed since it was opened.</summary>
public sealed class PolicyEditSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private static readonly string Wide = PolicyOf(Statement("Allow", "s3:*"));
    private static readonly string Narrow = PolicyOf(Statement("Allow", "s3:GetObject"));

    [Fact]
    public async Task Managed_policy_should_be_saved_only_over_the_text_that_was_opened()
    {
        string arn = (await door.DoneAsync("CreatePolicy", ("PolicyName", NewName()), ("PolicyDocument", Wide)))["Arn"];
        string[] save = [$"PolicyArn={arn}", "SetAsDefault=true"];

        Assert.Equal("ok", await SaveAsync("CreatePolicyVersion", save, Wide, Narrow));
        Assert.Equal("PolicyChanged", await SaveAsync("CreatePolicyVersion", save, Wide, Wide));
        Assert.Equal("v2", (await door.DoneAsync("GetPolicy", ("PolicyArn", arn)))["DefaultVersionId"]);
    }

    [Fact]
    public async Task Inline_policy_should_not_come_back_after_a_change_or_a_deletion()
    {
        string[] own = [$"UserName={(await door.UserWithAsync(Statement("Allow", "s3:*"))).Name}", "PolicyName=own"];

        Assert.Equal("ok", await SaveAsync("PutUserPolicy", own, Wide, Narrow));
        Assert.Equal("PolicyChanged", await SaveAsync("PutUserPolicy", own, Wide, Wide));
        await door.DoneAsync("DeleteUserPolicy", Form(own));
        Assert.Equal("PolicyChanged", await SaveAsync("PutUserPolicy", own, Narrow, Narrow));
        Assert.Equal("NoSuchEntity", await door.TryAsync(WireDoor.Main, "GetUserPolicy", own));
    }

    private Task<string> SaveAsync(string action, string[] names, string opened, string text) => door.TryAsync(
        WireDoor.Main, action,
        [.. names, $"PolicyDocument={text}", $"IfSha256={HashOf(opened)}"]);

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

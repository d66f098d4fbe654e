using System.Text.Json.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>What <c>--may-read</c> and <c>--may-write</c> cover.</summary>
public sealed class ShortRightsSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    [Theory]
    [InlineData("why?/", "why?/a", "whys/a")]
    [InlineData("a*b/", "a*b/c", "a/private/b/c")]
    [InlineData("${aws:PrincipalType}/", "${aws:PrincipalType}/a", "User/a")]
    [InlineData("2026/", "2026/a", "2026-private/a")]
    [InlineData("2026/*", "2026/a", "2026-private/a")]
    [InlineData("2026*", "2026-private/a", "2027/a")]
    public async Task Prefix_should_be_literal_up_to_a_last_star(string prefix, string inside, string outside)
    {
        string bucket = NewName();
        await door.S3Async(WireDoor.Main, "PUT", $"/{bucket}");
        JsonObject added = await door.AdminAsync("AddUser", ("UserName", NewName()), ("MayWrite.member.1", $"{bucket}/{prefix}"));
        var user = new AccessKey($"{added["AccessKeyId"]}", $"{added["SecretAccessKey"]}", WireDoor.Main.Account);

        Assert.Equal(((200, 200), (403, 403)), (await TryAsync(inside), await TryAsync(outside)));

        async Task<(int Put, int List)> TryAsync(string key)
        {
            string encoded = Uri.EscapeDataString(key);
            S3Call put = door.Door.Call("PUT", $"/{bucket}/{encoded.Replace("%2F", "/")}") with { Key = user };
            S3Call list = door.Door.Call("GET", $"/{bucket}") with { Key = user, Query = [$"prefix={encoded}"] };
            return ((await put.SendAsync()).Status, (await list.SendAsync()).Status);
        }
    }

    [Fact]
    public async Task Prefix_that_may_mean_a_folder_should_be_refused()
    {
        AdminException refusal = await Assert.ThrowsAsync<AdminException>(
            () => door.AdminAsync("AddKey", ("MayRead.member.1", "reports/2026")));

        Assert.Contains("Write reports/2026/ for that folder, or \"reports/2026*\"", refusal.Message);
    }
}

using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Settings;

/// <summary>
/// A change that finds nothing to do must reach the state machine all the same. Otherwise it does not fence a request that
/// has failed, and may still be under way.
/// </summary>
public sealed class RepeatedChangeSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    [Theory]
    [InlineData("policy", "", Feature.Fencing, 1)]
    [InlineData("lifecycle", "", Feature.Fencing, 1)]
    [InlineData("tagging", "", Feature.Fencing, 1)]
    [InlineData("replication", "", Feature.Fencing, 1)]
    [InlineData("notification", "<NotificationConfiguration/>", Feature.Fencing, 1)]
    [InlineData("logging", "<BucketLoggingStatus/>", Feature.Fencing, 1)]
    [InlineData("cors", "", Feature.Fencing - 1, 0)]
    public async Task Removal_of_a_setting_that_is_not_set_should_be_committed(string name, string body, uint level, int commands)
    {
        Assert.Equal("200", await door.S3Async(WireDoor.Main, "PUT", $"/{name}"));
        S3Call removal = door.Door.Call(body == "" ? "DELETE" : "PUT", $"/{name}", Encoding.UTF8.GetBytes(body));
        door.Door.Store.FeatureLevel = level;

        int sent = await CommandsOfAsync(
            async () => Assert.InRange((await (removal with { Query = [name] }).SendAsync()).Status, 200, 204));

        door.Door.Store.FeatureLevel = FeatureLevels.Max;
        Assert.Equal(commands, sent);
    }

    [Theory]
    [InlineData("AddUserToGroup", 1)]
    [InlineData("RemoveUserFromGroup", 1)]
    [InlineData("ListGroupsForUser", 0)]
    public async Task Repeated_iam_call_should_be_committed_unless_it_only_reads(string action, int commands)
    {
        (string, string)[] names = [("UserName", action), ("GroupName", action)];
        await door.DoneAsync("CreateUser", names[0]);
        await door.DoneAsync("CreateGroup", names[1]);
        await door.DoneAsync(action, names);

        Assert.Equal(commands, await CommandsOfAsync(() => door.DoneAsync(action, names)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("honoured")]
    public async Task Repeated_change_of_the_use_of_public_acls_should_be_committed(string? bucket)
    {
        await door.S3Async(WireDoor.Main, "PUT", "/honoured");
        IEnumerable<AdminAction> actions = new PublicAccessAdmin(door.Door.Gate, null!).Actions();

        Assert.Equal(1, await CommandsOfAsync(() => actions.AskAsync(PublicAccessActions.Set, new("honour", bucket))));
    }

    [Fact]
    public async Task Detach_should_undo_an_attach_that_arrives_just_before_it_is_confirmed()
    {
        const string Body = "{'user': 'late', 'policies': ['readwrite']}";
        await door.Door.McAsync("PUT add-user?accessKey=late", "{'secretKey': 'secret-secret'}");
        RawAnswer idle = await door.Door.Mc("POST idp/builtin/policy/detach", Body).SendAsync();
        Assert.Contains("AlreadyApplied", idle.Body);
        door.Door.Store.BeforeCommand = () => door.Other.McAsync("POST idp/builtin/policy/attach", Body);

        await door.Door.McAsync("POST idp/builtin/policy/detach", Body);

        Assert.DoesNotContain("readwrite", await door.Door.McAsync("GET user-info?accessKey=late"));
    }

    [Fact]
    public async Task Forced_delete_should_remove_an_upload_that_arrives_after_its_listing()
    {
        Assert.Equal("200", await door.S3Async(WireDoor.Main, "PUT", "/forced"));
        door.Door.Store.BeforeCommand = () => door.S3Async(WireDoor.Main, "PUT", "/forced/key", "late");

        S3Call delete = door.Door.Call("DELETE", "/forced/key") with { Headers = [("x-minio-force-delete", "true")] };

        Assert.Equal(204, (await delete.SendAsync()).Status);
        Assert.Equal("404 NoSuchKey", await door.S3Async(WireDoor.Main, "GET", "/forced/key"));
    }

    private async Task<int> CommandsOfAsync(Func<Task> request)
    {
        int before = door.Door.Store.Commands;
        await request();
        return door.Door.Store.Commands - before;
    }
}

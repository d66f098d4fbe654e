using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Settings;

/// <summary>
/// A change that finds nothing to do must reach the state machine all the same. Otherwise it does not fence a request that
/// has failed, and may still be under way.
/// </summary>
public sealed class RepeatedChangeSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    [Theory]
    [InlineData("policy", Feature.Fencing, 1)]
    [InlineData("lifecycle", Feature.Fencing, 1)]
    [InlineData("tagging", Feature.Fencing, 1)]
    [InlineData("website", Feature.Fencing, 1)]
    [InlineData("replication", Feature.Fencing, 1)]
    [InlineData("cors", Feature.Fencing - 1, 0)]
    public async Task Deleting_a_setting_that_is_not_set_should_be_committed(string setting, uint level, int commands)
    {
        Assert.Equal("200", await door.S3Async(WireDoor.Main, "PUT", $"/{setting}"));
        (int before, door.Door.Store.FeatureLevel) = (door.Door.Store.Commands, level);

        string status = await door.S3Async(WireDoor.Main, "DELETE", $"/{setting}?{setting}");

        door.Door.Store.FeatureLevel = FeatureLevels.Max;
        Assert.Equal(("204", commands), (status, door.Door.Store.Commands - before));
    }

    [Theory]
    [InlineData("notification", "<NotificationConfiguration/>")]
    [InlineData("logging", "<BucketLoggingStatus/>")]
    public async Task Empty_document_for_a_setting_that_is_not_set_should_be_committed(string setting, string document)
    {
        Assert.Equal("200", await door.S3Async(WireDoor.Main, "PUT", $"/{setting}"));
        int before = door.Door.Store.Commands;

        string status = await door.S3Async(WireDoor.Main, "PUT", $"/{setting}?{setting}", document);

        Assert.Equal(("200", 1), (status, door.Door.Store.Commands - before));
    }

    [Theory]
    [InlineData("AddUserToGroup", "GroupName")]
    [InlineData("RemoveUserFromGroup", "GroupName")]
    [InlineData("AttachUserPolicy", "PolicyArn")]
    public async Task Repeated_change_of_a_user_should_be_committed(string action, string parameter)
    {
        await door.DoneAsync("CreateUser", ("UserName", action));
        await door.DoneAsync("CreateGroup", ("GroupName", action));
        IamReply policy = await door.DoneAsync(
            "CreatePolicy", ("PolicyName", action), ("PolicyDocument", IamDoor.Policy("Allow", "s3:GetObject", "*")));
        (string, string)[] change = [("UserName", action), (parameter, parameter == "GroupName" ? action : policy["Arn"])];
        await door.DoneAsync(action, change);
        int before = door.Door.Store.Commands;

        await door.DoneAsync(action, change);

        Assert.Equal(before + 1, door.Door.Store.Commands);
    }
}

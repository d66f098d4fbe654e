using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

public sealed class UnknownOutcomeSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    [Theory]
    [InlineData(StoreFailure.Unknown, 409, "OutcomeUnknown", AdminFault.Unknown)]
    [InlineData(StoreFailure.Unavailable, 503, "ServiceUnavailable", AdminFault.Unavailable)]
    public async Task New_key_should_get_an_answer_that_clients_repeat_only_if_it_was_certainly_not_made(
        StoreFailure failure, int status, string code, AdminFault fault)
    {
        (string, string) user = ("UserName", $"{failure}");
        await door.DoneAsync("CreateUser", user);

        door.Door.Store.BeforeCommand = () => throw new StoreException(failure, "no leader");
        IamReply reply = await door.SendAsync(WireDoor.Main, "CreateAccessKey", user);
        door.Door.Store.BeforeCommand = () => throw new StoreException(failure, "no leader");
        AdminException error = await Assert.ThrowsAsync<AdminException>(() => door.AdminAsync("CreateAccessKey", user));

        Assert.Equal((status, code, fault), (reply.Status, reply["Code"], error.Fault));
    }
}

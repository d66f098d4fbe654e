using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using static Predastore.Host.Tests.Client.AdminDoorSpecs;

namespace Predastore.Host.Tests.Client;

/// <summary>The command line sends a change to a second node only if the first one has certainly done nothing.</summary>
public sealed class UnknownOutcomeSpecs
{
    private int _runs;

    [Theory]
    [InlineData(true, null, StoreFailure.Unknown, 1)]
    [InlineData(true, ResultCode.ResultOk, StoreFailure.Unavailable, 1)]
    [InlineData(true, ResultCode.ResultOk, StoreFailure.Busy, 1)]
    [InlineData(true, ResultCode.ResultConflict, StoreFailure.Unavailable, 2)]
    [InlineData(true, null, StoreFailure.Unavailable, 2)]
    [InlineData(false, null, StoreFailure.Unknown, 2)]
    public async Task Action_should_be_sent_again_only_if_no_part_of_it_can_have_happened(
        bool changes, ResultCode? firstStep, StoreFailure failure, int sends)
    {
        await using RealDoor door = await RealDoor.StartAsync((changes ? Change : Echo).By(RunAsync));

        StartupException error = await FailureAsync(door.Target(RealDoor.Admin, door.Address), changes);

        Assert.Equal((sends, sends == 1 ? ExitCode.Refused : ExitCode.Unreachable), (_runs, error.ExitCode));
        Assert.Equal(sends == 1, error.Message.Contains("may have carried out", StringComparison.Ordinal));

        async Task<EchoAnswer> RunAsync(EchoRequest request, CancellationToken cancel)
        {
            _runs++;
            if (firstStep is { } code)
                await ChangeScope.Current!.WatchAsync(Task.FromResult(new CommandResult { Code = code }));
            throw new StoreException(failure, "no leader");
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("The cluster cannot answer now: The metadata group did not confirm the write in time. It may still take effect.")]
    [InlineData("The cluster cannot answer now: The write session was closed during the write. The write may have taken effect.")]
    public async Task Change_should_be_sent_once_if_the_connection_breaks_or_an_old_node_is_in_doubt(string? oldAnswer)
    {
        using var temp = new TempFolder();
        await using FakeDoor door = await FakeDoor.StartAsync(async http =>
        {
            _runs++;
            await http.Request.Body.CopyToAsync(Stream.Null);
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            if (oldAnswer is null)
                http.Abort();
            else
                await http.Response.WriteAsJsonAsync(new AdminError("unavailable", oldAnswer), AdminErrorJson.Default.AdminError);
        });
        var target = new StatusTarget(
            [door.Address, door.Address], temp.Write("ca.pem", door.CaPem), RealDoor.Region, RealDoor.Admin);

        StartupException error = await FailureAsync(target, changes: true);

        Assert.Equal((1, ExitCode.Refused), (_runs, error.ExitCode));
        Assert.Contains("may have carried out", error.Message, StringComparison.Ordinal);
    }

    private static Task<StartupException> FailureAsync(StatusTarget target, bool changes) => Assert.ThrowsAsync<StartupException>(
        () => new AdminClient(TimeProvider.System).RunAsync(
            target, changes ? Change : Echo, new EchoRequest("x"), AdminClient.ActionTimeout, CancellationToken.None));
}

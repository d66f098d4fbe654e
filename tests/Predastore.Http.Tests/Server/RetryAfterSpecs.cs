using System.Globalization;
using Microsoft.AspNetCore.Connections;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Server;

/// <summary>What passes by itself: SDKs repeat it, and after a time that helps.</summary>
public sealed class RetryAfterSpecs : DoorSpecs
{
    [Theory]
    [InlineData(StoreFailure.Unavailable, 503, "SlowDown")]
    [InlineData(StoreFailure.Unknown, 503, "SlowDown")]
    [InlineData(StoreFailure.Busy, 503, "SlowDown")]
    [InlineData(StoreFailure.Full, 507, "InsufficientStorage")]
    public async Task Store_that_cannot_answer_now_should_say_when_to_come_back(StoreFailure failure, int status, string code)
    {
        _door.Store.BeforeCommand = () => throw new StoreException(failure, "no leader");
        RawAnswer answer = await _door.Call("PUT", "/bucket").SendAsync();
        Assert.Equal((status, code), (answer.Status, answer.Code));
        Assert.Equal(status == 503 ? "1" : null, answer.Headers.GetValueOrDefault("Retry-After"));
        if (status == 503)
            Assert.InRange(int.Parse(answer.Headers["x-amz-retry-after"], CultureInfo.InvariantCulture), 500, 1500);
        else
            Assert.DoesNotContain("x-amz-retry-after", answer.Headers.Keys);
    }

    /// <summary>It would take the store for one of the first release, and ask for an upgrade or write old formats.</summary>
    [Theory]
    [InlineData("quota/set", AdminFault.NotFound, 503)]
    [InlineData("usage/list", AdminFault.Refused, 503)]
    [InlineData("usage/list", AdminFault.NotFound, 404)]
    public async Task Node_that_does_not_know_the_feature_level_should_change_and_refuse_nothing(
        string route, AdminFault fault, int status)
    {
        var error = new AdminException(fault, "");
        AdminActions actions = new([QuotaActions.Usage.By((_, _) => throw error), QuotaActions.Set.By((_, _) => throw error)]);
        await using WireDoor door = await WireDoor.StartAsync(
            new S3Limits { ReadyWait = TimeSpan.Zero }, change: options => options with { Admin = _ => actions });
        S3Call call = door.Call("POST", "/_/admin/" + route);
        door.NotReady = int.MaxValue;
        Assert.Equal((int)fault, (await call.SendAsync()).Status);
        door.KnowsFeatureLevel = false;
        Assert.Equal(status, (await call.SendAsync()).Status);
    }

    /// <summary>The web server ends a read like this at a shutdown, before it cancels the request.</summary>
    [Fact]
    public async Task Request_that_a_shutdown_has_cut_off_should_not_be_an_internal_error()
    {
        _door.Store.BeforeCommand = () => throw new TaskCanceledException("", new ConnectionAbortedException());
        await Record.ExceptionAsync(_door.Call("PUT", "/bucket").SendAsync);
        Assert.Empty(_door.Complaints);
    }

    [Fact]
    public async Task What_will_never_work_should_not_ask_for_another_try()
    {
        RawAnswer answer = await (_door.Call("PUT", "/bucket") with { Query = ["someFutureThing"] }).SendAsync();
        Assert.Equal(501, answer.Status);
        Assert.DoesNotContain("Retry-After", answer.Headers.Keys);
    }

    /// <summary>No SDK repeats a 409, and nothing is wrong with the request.</summary>
    [Theory]
    [InlineData(ResultCode.ResultRewritten, "SlowDown")]
    [InlineData(ResultCode.ResultStalePlacement, "SlowDown")]
    [InlineData(ResultCode.ResultConflict, "ConditionalRequestConflict")]
    public void Source_that_moved_should_be_tried_again(ResultCode result, string code)
        => Assert.Equal(code, StoreResults.ErrorOf(result, "the source's data was written anew meanwhile").Error.Code);
}

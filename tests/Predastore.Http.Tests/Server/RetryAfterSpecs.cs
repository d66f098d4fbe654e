using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Server;

/// <summary>What passes by itself: SDKs repeat it, and after a time that helps.</summary>
public sealed class RetryAfterSpecs : IAsyncLifetime
{
    private WireDoor _door = null!;

    public async Task InitializeAsync() => _door = await WireDoor.StartAsync();

    public async Task DisposeAsync() => await _door.DisposeAsync();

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

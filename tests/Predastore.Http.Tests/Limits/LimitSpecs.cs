using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Predastore.Http.Admin;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Limits;

/// <summary>Limits of requests and bytes, on a clock that stands still.</summary>
public sealed class LimitSpecs : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly IamDoor _iam;

    public LimitSpecs() => _iam = new IamDoor { Time = _time };

    public async Task InitializeAsync()
    {
        await _iam.InitializeAsync();
        Assert.Equal(200, (await _iam.Door.Call("PUT", "/full").SendAsync()).Status);
        Assert.Equal(200, (await _iam.Door.Call("PUT", "/free").SendAsync()).Status);
    }

    public Task DisposeAsync() => _iam.DisposeAsync();

    [Fact]
    public async Task Bucket_over_its_limit_should_tell_clients_when_to_come_again()
    {
        await _iam.AdminAsync("SetBucketLimits", ("BucketName", "full"), ("Requests", "2"));
        Assert.Equal("200 200 503", await StatusesAsync(WireDoor.Main, "/full", 3));
        RawAnswer refused = await _iam.Door.Call("PUT", "/full/a", "1"u8.ToArray()).SendAsync();
        Assert.Equal(("SlowDown", "1"), (refused.Code, refused.Headers["Retry-After"]));
        Assert.InRange(int.Parse(refused.Headers["x-amz-retry-after"], System.Globalization.CultureInfo.InvariantCulture), 500, 1500);
        Assert.Equal("200", await StatusesAsync(WireDoor.Main, "/free", 1));
        Assert.Equal(0, _iam.Door.Store.Bodies);

        _time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.Equal("200 503", await StatusesAsync(WireDoor.Main, "/full", 2));
        await _iam.AdminAsync("SetBucketLimits", ("BucketName", "full"));
        Assert.Equal("200 200 200", await StatusesAsync(WireDoor.Main, "/full", 3));
    }

    [Fact]
    public async Task User_and_account_should_each_have_a_limit()
    {
        AccessKey ann = await _iam.UserAsync("ann"), bob = await _iam.UserAsync("bob");
        foreach (string user in (string[])["ann", "bob"])
            await _iam.DoneAsync("AttachUserPolicy", ("UserName", user), ("PolicyArn", "arn:aws:iam::aws:policy/AmazonS3FullAccess"));
        await _iam.AdminAsync("SetUserLimits", ("UserName", "ann"), ("Requests", "1"));
        Assert.Equal("200 503", await StatusesAsync(ann, "/free", 2));
        Assert.Equal("200 200", await StatusesAsync(bob, "/free", 2));

        await _iam.AdminAsync("SetUserLimits", ("UserName", "ann"));
        await _iam.AdminAsync("SetAccountLimits", ("AccountId", WireDoor.Main.Account.Id), ("Requests", "3"));
        Assert.Equal("200 200", await StatusesAsync(ann, "/free", 2));
        Assert.Equal("200 503", await StatusesAsync(bob, "/free", 2));
        Assert.Equal("503", await StatusesAsync(WireDoor.Main, "/free", 1));
        Assert.Equal("200", await StatusesAsync(WireDoor.Other, "/", 1));
    }

    [Fact]
    public async Task Denied_requests_should_not_use_up_the_limit_of_a_bucket()
    {
        await _iam.AdminAsync("SetBucketLimits", ("BucketName", "full"), ("Requests", "2"));
        Assert.Equal("403 403 403", await StatusesAsync(null, "/full", 3));
        Assert.Equal("403 403 403", await StatusesAsync(WireDoor.Other, "/full/missing", 3));
        Assert.Equal("404 404 503", await StatusesAsync(WireDoor.Main, "/full/missing", 3));
    }

    [Fact]
    public async Task Form_that_names_the_owner_of_its_bucket_should_count_for_its_user()
    {
        AccessKey ann = await _iam.UserAsync("ann");
        await _iam.DoneAsync(
            "AttachUserPolicy", ("UserName", "ann"), ("PolicyArn", "arn:aws:iam::aws:policy/AmazonS3FullAccess"));
        await _iam.AdminAsync("SetUserLimits", ("UserName", "ann"), ("Requests", "1"));
        S3Call form = SignedForm.Of(_iam.Door.Call("POST", "/free"), ann, null, ("key", "a"));
        form = form with { Headers = [.. form.Headers, ("x-amz-expected-bucket-owner", WireDoor.Main.Account.Id)] };
        Assert.Equal((204, 503), ((await form.SendAsync()).Status, (await form.SendAsync()).Status));
    }

    [Theory]
    [InlineData("GET", false)]
    [InlineData("PUT", false)]
    [InlineData("PUT", true)]
    public async Task Transfer_should_be_slowed_down_to_the_limit(string method, bool cacheKnowsLimit)
    {
        const int Size = 3_000_000;
        Assert.Equal(200, (await _iam.Door.Call("PUT", "/full/a", new byte[Size]).SendAsync()).Status);
        await _iam.AdminAsync("SetBucketLimits", ("BucketName", "full"), ("Bytes", "1M"));
        if (cacheKnowsLimit)
            Assert.Equal(200, (await _iam.Door.Call("PUT", "/full/empty", []).SendAsync()).Status);
        Task<RawAnswer> transfer = _iam.Door.Call(method, "/full/a", method == "PUT" ? new byte[Size] : []).SendAsync();
        TimeSpan step = TimeSpan.FromSeconds(0.1), passed = TimeSpan.Zero;
        for (; !transfer.IsCompleted; passed += step)
        {
            _time.Advance(step);
            await Task.WhenAny(transfer, Task.Delay(5));
        }

        Assert.Equal(200, (await transfer).Status);
        Assert.True(passed > TimeSpan.FromSeconds(1.5), $"{passed}");
    }

    [Fact]
    public async Task Limits_should_be_listed()
    {
        await _iam.UserAsync("cid");
        await _iam.AdminAsync("SetBucketLimits", ("BucketName", "full"), ("Requests", "2K"), ("Bytes", "20m"));
        await _iam.AdminAsync("SetUserLimits", ("UserName", "cid"), ("Requests", "7"));
        await _iam.AdminAsync("SetAccountLimits", ("AccountId", WireDoor.Main.Account.Id), ("Bytes", "1MB"));
        JsonObject listed = await _iam.AdminAsync("ListRequestLimits");
        Assert.Equal(
            [$"account {WireDoor.Main.Account.Id}  1000000", $"user cid of {WireDoor.Main.Account.Id} 7 ", "bucket full 2000 20000000"],
            listed["Limits"]!.AsArray().Select(limit => $"{limit!["Kind"]} {limit["Name"]} {limit["Requests"]} {limit["Bytes"]}"));
    }

    [Theory]
    [InlineData("SetBucketLimits", "BucketName", "nowhere", "Requests", "1", AdminFault.NotFound)]
    [InlineData("SetUserLimits", "UserName", "nobody", "Requests", "1", AdminFault.NotFound)]
    [InlineData("SetAccountLimits", "AccountId", "000000000000", "Requests", "1", AdminFault.NotFound)]
    [InlineData("SetBucketLimits", "BucketName", "full", "Requests", "-1", AdminFault.Invalid)]
    [InlineData("SetBucketLimits", "BucketName", "full", "Requests", "0", AdminFault.Invalid)]
    [InlineData("SetBucketLimits", "BucketName", "full", "Bytes", "1000", AdminFault.Invalid)]
    [InlineData("SetBucketLimits", "BucketName", "full", "Bytes", "999999999999999999999G", AdminFault.Invalid)]
    public async Task Limit_that_makes_no_sense_should_be_refused(string action, string parameter, string name, string limit, string value, AdminFault fault)
        => Assert.Equal(fault, (await Assert.ThrowsAsync<AdminException>(() => _iam.AdminAsync(action, (parameter, name), (limit, value)))).Fault);

    private async Task<string> StatusesAsync(AccessKey? caller, string path, int requests)
    {
        var statuses = new int[requests];
        for (int at = 0; at < requests; at++)
            statuses[at] = (await (_iam.Door.Call("GET", path) with { Key = caller }).SendAsync()).Status;
        return string.Join(' ', statuses);
    }
}

using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Terminal;
using Xunit;

namespace Predastore.Host.Tests.Backups;

/// <summary>What a foreign store gets from a backup, and which of its faults a backup outlasts.</summary>
public sealed class BackupBucketSpecs : IAsyncLifetime, IDisposable
{
    private static readonly byte[] Content = [1, 2, 3];

    private readonly ConcurrentQueue<(string Path, Dictionary<string, string> Headers, byte[] Body)> _requests = new();
    private readonly Dictionary<string, string> _variables =
        new() { ["AWS_ACCESS_KEY_ID"] = "key", ["AWS_SECRET_ACCESS_KEY"] = "secret" };
    private readonly HastyTime _time = new();
    private readonly StringWriter _warnings = new();
    private Func<HttpContext, Task> _answer = _ => Task.CompletedTask;
    private SmallServer _store = null!;

    public async Task InitializeAsync()
    {
        _store = await SmallServer.StartAsync((http, body) =>
        {
            var headers = http.Request.Headers.ToDictionary(header => header.Key.ToLowerInvariant(), header => $"{header.Value}");
            _requests.Enqueue((http.Request.Path.Value!, headers, body));

            // Not every store's ETag is an MD5.
            http.Response.Headers.ETag = $"\"{new string('0', 32)}\"";
            return _answer(http);
        });
        _variables["AWS_ENDPOINT_URL"] = _store.Url;
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    public void Dispose() => _warnings.Dispose();

    [Fact]
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Security", "CA5351", Justification = "S3 asks for MD5.")]
    public async Task Upload_should_have_its_digest_and_follow_the_variables()
    {
        _variables["AWS_ENDPOINT_URL"] += "/below";
        (_variables["AWS_REGION"], _variables["AWS_SESSION_TOKEN"]) = ("eu-north-1", "a-token");
        await WriteAsync();

        (string path, Dictionary<string, string> headers, byte[] body) = Assert.Single(_requests);
        Assert.Equal("/below/backups/mö nday/file", path);
        Assert.Equal(Content, body);
        Assert.Equal((Convert.ToBase64String(MD5.HashData(Content)), "a-token"),
            (headers["content-md5"], headers["x-amz-security-token"]));
        Assert.Contains("/eu-north-1/s3/", headers["authorization"]);

        _variables["AWS_DEFAULT_REGION"] = "us-west-2";
        await WriteAsync();
        Assert.Contains("/us-west-2/s3/", _requests.Last().Headers["authorization"]);
    }

    [Theory]
    [InlineData(503, "SlowDown")]
    [InlineData(400, "RequestTimeout")]
    [InlineData(408, null)]
    [InlineData(429, null)]
    [InlineData(502, null)]
    public async Task Upload_should_outlast_five_minutes_of_trouble(int status, string? code)
    {
        _answer = http => _time.Passed < TimeSpan.FromMinutes(5) ? FailAsync(http, status, code) : Task.CompletedTask;
        await WriteAsync();

        Assert.True(_time.Passed >= TimeSpan.FromMinutes(5));
        Assert.Matches($@"\As3d: warning: PUT [^\n]+\({status}[^\n]+\n\z", _warnings.ToString());
        Assert.All(_requests, request => Assert.Equal(Content, request.Body));
    }

    [Theory]
    [InlineData(503, "SlowDown", ExitCode.Unreachable, 10)]
    [InlineData(403, "AccessDenied", ExitCode.Refused, 0)]
    [InlineData(404, "NoSuchBucket", ExitCode.Refused, 0)]
    [InlineData(301, "PermanentRedirect", ExitCode.Refused, 0)]
    [InlineData(307, "TemporaryRedirect", ExitCode.Refused, 0)]
    public async Task Lasting_fault_should_end_the_backup_and_be_named(int status, string code, ExitCode exit, int minutes)
    {
        _answer = http => FailAsync(http, status, code);
        StartupException error = await Assert.ThrowsAsync<StartupException>(WriteAsync);

        Assert.Equal((exit, minutes), (error.ExitCode, (int)_time.Passed.TotalMinutes));
        Assert.Contains($"{status} {code}", error.Message);
    }

    [Fact]
    public async Task Store_that_never_answered_should_be_given_up_soon()
    {
        _answer = http =>
        {
            http.Abort();
            return Task.CompletedTask;
        };
        Assert.Contains("check AWS_ENDPOINT_URL", (await Assert.ThrowsAsync<StartupException>(WriteAsync)).Message);
        Assert.Equal(TimeSpan.FromSeconds(30), _time.Passed);
    }

    [Fact]
    public async Task Download_that_breaks_off_should_be_repeated()
    {
        _answer = http =>
        {
            http.Response.ContentLength = Content.Length;
            return http.Response.Body.WriteAsync(Content.AsMemory(0, _requests.Count == 1 ? 1 : Content.Length)).AsTask();
        };
        using BackupBucket place = Open();
        Assert.Equal(Content, await place.ReadAsync("file", default));

        _answer = http => FailAsync(http, 404, "NoSuchKey");
        Assert.Null(await place.ReadAsync("file", default));
    }

    [Theory]
    [InlineData("AWS_ENDPOINT_URL", "http://store.invalid:9000")]
    [InlineData("AWS_ENDPOINT_URL", "store.invalid")]
    [InlineData("AWS_ENDPOINT_URL", "https://store.invalid/?a=b")]
    [InlineData("AWS_CA_BUNDLE", "/no/such/file")]
    [InlineData("AWS_REGION", "eu north")]
    [InlineData("AWS_SECRET_ACCESS_KEY", "")]
    public void Wrong_variable_should_be_named(string name, string value)
    {
        _variables[name] = value;
        Assert.Contains(name, Assert.Throws<StartupException>(Open).Message);
    }

    [Fact]
    public async Task Schedule_should_sign_with_its_table_and_name_its_keys_in_errors()
    {
        using var folder = new TempFolder();
        folder.Write("secret", "secret\n");
        var table = new BackupTable("s3://backups/nightly", TimeSpan.FromDays(1), TimeSpan.Zero)
        {
            Endpoint = _store.Url, Region = "eu-west-1", KeyId = "nightly-key", SecretFile = folder["secret"],
        };
        _answer = http =>
        {
            http.Abort();
            return Task.CompletedTask;
        };

        Assert.Contains("check [backup] endpoint, [backup] ca", await FailureAsync(table));
        Assert.Matches("Credential=nightly-key/[0-9]+/eu-west-1/", _requests.First().Headers["authorization"]);
        Assert.Contains("[backup] ca", await FailureAsync(table with { Ca = folder["none"] }));
        Assert.Contains("[backup] access_key_id", await FailureAsync(table with { KeyId = "" }));
        folder.Write("secret", "\n");
        Assert.Contains("[backup] secret_file", await FailureAsync(table));

        async Task<string> FailureAsync(BackupTable schedule) => (await Assert.ThrowsAsync<StartupException>(async () =>
        {
            using var files = RepositoryLocation.Open(schedule, _time, Assert.Fail);
            await files.WriteAsync("file", Content, default);
        })).Message;
    }

    [Fact]
    public async Task Listing_should_take_every_page_or_fail()
    {
        string? token = "next";
        _answer = http => http.Response.WriteAsync(http.Request.Query["continuation-token"] == "next"
            ? Page("b", "<IsTruncated>false</IsTruncated>")
            : Page("a", $"<IsTruncated>true</IsTruncated><NextContinuationToken>{token}</NextContinuationToken>"));
        using var place = Open();
        Assert.Equal(["packs/a", "packs/b"], await place.ListAsync("packs/", default).Select(file => file.Name).ToListAsync());
        token = null;
        await Assert.ThrowsAsync<StartupException>(async () => await place.ListAsync("packs/", default).ToListAsync());

        static string Page(string name, string more)
            => $"<ListBucketResult>{more}<Contents><Key>mö nday/packs/{name}</Key><Size>3</Size></Contents></ListBucketResult>";
    }

    [Fact]
    public async Task Store_that_ignores_a_range_should_be_refused()
    {
        _answer = http => http.Response.Body.WriteAsync(Content).AsTask();
        using var place = Open();
        Assert.Contains("range", (await Assert.ThrowsAsync<StartupException>(() => place.ReadAsync("file", 1, 2, default))).Message);
        Assert.Equal("bytes=1-2", Assert.Single(_requests).Headers["range"]);
    }

    /// <summary>Tested only against a mock of AWS.</summary>
    [Fact]
    public async Task Archived_file_should_be_named_by_the_listing_and_by_the_read()
    {
        _answer = http => http.Request.Query.ContainsKey("list-type")
            ? http.Response.WriteAsync("<ListBucketResult><Contents><Key>mö nday/packs/a</Key><Size>3</Size>"
                + "<StorageClass>DEEP_ARCHIVE</StorageClass></Contents></ListBucketResult>")
            : FailAsync(http, 403, "InvalidObjectState");
        using var place = Open();
        Assert.Single(await place.ListAsync("packs/", default).ToListAsync());
        Assert.Single(await place.ListAsync("packs/", default).ToListAsync());

        Assert.Matches(@"\As3d: warning: [^\n]+ storage class DEEP_ARCHIVE[^\n]+\n\z", _warnings.ToString());
        StartupException error = await Assert.ThrowsAsync<StartupException>(() => place.ReadAsync("packs/a", default));
        Assert.Contains("(403 InvalidObjectState), because the file is in an archive storage class", error.Message);
    }

    /// <summary>Tested only against a mock of B2.</summary>
    [Theory]
    [InlineData("v7", null, true)]
    [InlineData(null, "Enabled", true)]
    [InlineData("null", "Suspended", false)]
    [InlineData(null, null, false)]
    public async Task Delete_should_be_known_to_free_nothing_from_its_marker_or_the_versioning(
        string? markerId, string? versioning, bool keeps)
    {
        _answer = http =>
        {
            if (http.Request.Method != "DELETE")
            {
                string document = $"<VersioningConfiguration><Status>{versioning}</Status></VersioningConfiguration>";
                return versioning is null ? FailAsync(http, 403, "AccessDenied") : http.Response.WriteAsync(document);
            }

            if (markerId is not null)
                (http.Response.Headers["x-amz-delete-marker"], http.Response.Headers["x-amz-version-id"]) = ("true", markerId);
            http.Response.StatusCode = 204;
            return Task.CompletedTask;
        };
        using var place = Open();
        await place.DeleteAsync("packs/a", default);

        Assert.Equal(keeps, await place.KeepsDeletedAsync(default));
    }

    private static Task FailAsync(HttpContext http, int status, string? code)
    {
        http.Response.StatusCode = status;
        return http.Response.WriteAsync(code is null ? "Try again later." : $"<Error><Code>{code}</Code></Error>");
    }

    private BackupBucket Open() => (BackupBucket)RepositoryLocation.OpenFullBackup(
        "s3://backups/mö nday", CommandContext.OfProcess(null!) with
        {
            Environment = _variables.GetValueOrDefault,
            Time = _time,
            Error = _warnings,
        });

    private async Task WriteAsync()
    {
        using BackupBucket place = Open();
        await place.WriteAsync("file", Content, default);
    }

    // Every pause passes at once.
    private sealed class HastyTime : TimeProvider
    {
        public TimeSpan Passed { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Passed.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Passed += dueTime;
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}

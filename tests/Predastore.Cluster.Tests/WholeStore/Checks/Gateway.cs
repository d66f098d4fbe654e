using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>
/// Sends requests and commands to a site, and checks its availability: never 500, no failure while it is calm, and under a
/// fault that it must tolerate only a bounded pause.
/// </summary>
internal sealed class Gateway(Site site, Connections connections, Action<string> log)
{
    /// <summary>The exit code of a command that the state of the store does not allow.</summary>
    public const int Refused = 6;

    public static readonly TimeSpan Retrying = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Patient = TimeSpan.FromSeconds(60), Impatient = TimeSpan.FromSeconds(3);

    private int _turn;

    public Site Site => site;

    private Trouble Trouble => site.Trouble;

    /// <summary>Sends a request once. The outcome can be unknown only if the site was disturbed.</summary>
    public async Task<Response> SendAsync(Request request, Member? host = null, TimeSpan? patience = null)
    {
        host ??= Next(site.Healthy);
        Func<bool> wasCalm = Trouble.Watch();
        Response response = await connections.SendAsync(site.Url(host), request, patience ?? Patient);
        string Describe() => $"{request} at host {host.Number} got {response}";
        Finding.Unless(response.Status is < 500 or 503 or 504 or 507, "internal error", Describe);
        Finding.Unless(response.Status != 507 || request.Method is not ("GET" or "HEAD"), "a read needs space", Describe);
        if (response.IsUnknown && wasCalm())
        {
            site.RequireRunning();
            throw new Finding("a request failed without a fault", Describe());
        }

        return response;
    }

    /// <summary>Sends the request of a step once, to any host, and gives up soon on one that has a fault.</summary>
    public async Task<Response> TryAsync(Request request, Random random)
    {
        Member? faulty = Trouble.Fault?.Host, host = faulty is not null && random.Chance(40) ? faulty : random.Any(site.Healthy)!;
        Response response = await SendAsync(request, host, host == faulty ? Impatient : Patient);
        log($"{request} at host {host.Number}: {Request.Brief($"{response}", 150)}");
        return response;
    }

    /// <summary>Repeats an idempotent request until it has an outcome. With dice, any host gets the first try.</summary>
    public async Task<Response> SettleAsync(Request request, Random? random = null)
    {
        DateTime since = DateTime.UtcNow;
        Response? response = random is null ? null : await TryAsync(request, random);
        if (response is null or { IsUnknown: true })
        {
            Member host = Spared();
            Service needs = request.Method switch
            {
                "GET" or "HEAD" => Service.Reads,
                "DELETE" => Service.ReadsAndDeletes,
                _ => Service.Whole,
            };
            await RepeatAsync(needs, since: since, attempt: async ()
                => (response = await SendAsync(request, host, Trouble.IsCalm ? null : Retrying)).IsUnknown
                    ? $"{request} at host {host.Number} got {response}" : null);
        }

        return response!;
    }

    /// <summary>A host that has had no fault since the site was last healthy, if there is one.</summary>
    public Member Spared() => Next(site.IsCluster ? [.. site.Healthy.Where(host => host != Trouble.Victim?.Host)] : site.Healthy);

    /// <summary>As <see cref="SettleAsync"/>, for a request that must succeed.</summary>
    public async Task<Response> MustAsync(Request request, Random? random = null)
        => Finding.Expect(request, await SettleAsync(request, random));

    /// <summary>Repeats an attempt until it names no problem. A fault under which it need not succeed is ended.</summary>
    public async Task RepeatAsync(Service needs, Func<Task<string?>> attempt, DateTime? since = null)
    {
        if (Trouble.Fault?.Service < needs)
        {
            if (await attempt() is null)
                return;
            log("the fault ends, because the store need not serve under it");
            await Trouble.EndFaultAsync();
            since = null;
        }

        int spentSeconds = (int)((DateTime.UtcNow - since)?.TotalSeconds ?? 0);
        await Finding.UnlessWithinAsync(Trouble.RecoverySeconds - spentSeconds, "requests keep failing", () =>
        {
            site.RequireRunning();
            return attempt();
        });
    }

    /// <summary>Runs a command that must succeed. An operator repeats one that failed while the site was disturbed.</summary>
    public Task<string> CommandAsync(params string[] words) => CommandAsync(words, () => Task.FromResult(false));

    /// <summary>The same, but the store may refuse the command if a check afterwards shows that it had nothing to do.</summary>
    public async Task<string> CommandAsync(string[] words, Func<Task<bool>> isPointless)
    {
        CommandResult? result = null;
        await RepeatAsync(Service.Whole, async () =>
        {
            Func<bool> wasCalm = Trouble.Watch();
            result = await TryCommandAsync(words);
            string problem = $"s3d {string.Join(' ', words)} exited with {result.ExitCode}: {result.Output}{result.Error}";
            bool isDone = result.ExitCode == 0 || (result.ExitCode == Refused && await isPointless());
            Finding.Unless(isDone || !wasCalm(), "a command failed without a fault", () => problem);
            return isDone ? null : problem;
        });
        return result!.Output;
    }

    public async Task<CommandResult> TryCommandAsync(params string[] words)
    {
        Member host = Next(site.Healthy);
        CommandResult result;
        try
        {
            result = await site.CommandAsync(host, words);
        }
        catch (TimeoutException error)
        {
            result = new CommandResult(-1, "", error.Message);
        }

        log($"s3d {string.Join(' ', words)} on host {host.Number}: {result.ExitCode}"
            + (result.ExitCode == 0 ? "" : " " + Request.Brief(result.Error.ReplaceLineEndings(" "), 300)));
        return result;
    }

    /// <summary>Runs an admin command that the state of the store may make pointless. Returns false if it was refused.</summary>
    public async Task<bool> OfferAsync(string line)
    {
        Func<bool> wasCalm = Trouble.Watch();
        CommandResult result = await TryCommandAsync(["admin", .. line.Split(' ')]);
        Finding.Unless(
            result.ExitCode is 0 or Refused || !wasCalm(), "a command failed without a fault", () => $"{line}: {result}");
        return result.ExitCode == 0;
    }

    /// <summary>Runs <c>s3d admin</c> with words that are separated by spaces.</summary>
    public Task<string> AdminAsync(string line) => CommandAsync(["admin", .. line.Split(' ')]);

    public async Task<JsonNode> ReadAdminAsync(string action)
        => JsonNode.Parse((await MustAsync(new Request("GET", "_", "admin/" + action))).Body)!;

    /// <summary>Reads a path that may fail at any time. Returns null if it does.</summary>
    public async Task<Response?> PeekAsync(Member host, string path, Caller caller, int seconds = 15)
        => await connections.SendAsync(
            site.Url(host), new Request("GET", "_", path) { Caller = caller }, TimeSpan.FromSeconds(seconds))
            is { IsSuccess: true } response ? response : null;

    public async Task<JsonNode?> StatusAsync(Member host)
        => await PeekAsync(host, "status", Caller.Root) is { } response ? JsonNode.Parse(response.Body) : null;

    public async Task<bool> IsReadyAsync(Member host) => await PeekAsync(host, "health/ready", Caller.Anonymous) is not null;

    private Member Next(Member[] hosts) => hosts[Interlocked.Increment(ref _turn) % hosts.Length];
}

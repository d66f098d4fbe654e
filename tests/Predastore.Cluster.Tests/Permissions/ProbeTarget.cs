using System.Text.RegularExpressions;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>Three buckets of one store, with the objects and uploads that the probes refer to.</summary>
/// <param name="root">The root user, who creates them.</param>
/// <param name="name">What the names of the buckets begin with.</param>
/// <param name="isMinio">True if the store is MinIO.</param>
internal sealed partial class ProbeTarget(Caller root, string name, bool isMinio)
{
    // A probe that is allowed uses these up.
    private static readonly string[] Consumed = ["held", "spare", "aborted"];

    private readonly Dictionary<string, string> _words =
        new() { ["plain"] = $"{name}-plain", ["locked"] = $"{name}-locked", ["config"] = $"{name}-config" };

    /// <summary>Creates the buckets that are missing, and the objects.</summary>
    public async Task PrepareAsync()
    {
        foreach (string bucket in (string[])["plain", "locked", "config"])
        {
            if ((await root.SendAsync($"HEAD /{name}-{bucket}")).Status == 404)
                await root.RequireAsync($"PUT /{name}-{bucket}", "", bucket == "plain" ? [] : [Probe.WithLock]);
        }

        foreach (string key in (string[])["in/k", "in/acl", "out"])
            await root.RequireAsync($"PUT /{name}-plain/{key}", "bytes");
        _words["version"] = await CreateAsync("version");
    }

    /// <summary>Sends the probes, and returns the names of those that were allowed.</summary>
    public async Task<HashSet<string>> AllowedAsync(Caller caller, IEnumerable<Probe> probes)
    {
        var allowed = new HashSet<string>();
        foreach (Probe probe in probes)
        {
            if (isMinio && probe.StandIn is { } other ? allowed.Contains(other) : await IsAllowedAsync(caller, probe))
                allowed.Add(probe.Name);
        }

        return allowed;
    }

    [GeneratedRegex(@"\{([a-z]+)\}")]
    private static partial Regex Word();

    [GeneratedRegex("<UploadId>(.*)</UploadId>")]
    private static partial Regex UploadId();

    // An error such as BucketNotEmpty comes after the check of permissions. The specs prove that with a user who has none.
    private async Task<bool> IsAllowedAsync(Caller caller, Probe probe)
    {
        string[] used = [.. Word().Matches(probe.Name).Select(match => match.Groups[1].Value)];
        foreach (string word in used.Where(word => !_words.ContainsKey(word)))
            _words[word] = await CreateAsync(word);
        string line = Fill(probe.Line);
        Reply reply = line.StartsWith("FORM ", StringComparison.Ordinal)
            ? await caller.PostFormAsync(line["FORM ".Length..], probe.Headers)
            : await caller.SendAsync(line, Fill(probe.Body), [.. probe.Headers.Select(Fill)]);
        Assert.True(reply.Status is < 500 or 501, $"{caller.Url}: {line}: {reply}");
        Assert.DoesNotContain("SignatureDoesNotMatch", reply.Body, StringComparison.Ordinal);
        bool isAllowed = used.Intersect(Consumed).Any() || probe.Has("?delete")
            ? reply.Status < 300 && !reply.Body.Contains("<Error>", StringComparison.Ordinal)
            : reply.Status != 403;
        foreach (string word in isAllowed ? used.Intersect(Consumed) : [])
            _words.Remove(word);
        return isAllowed;
    }

    private string Fill(string text) => Word().Replace(text, match => _words[match.Groups[1].Value]);

    private async Task<string> CreateAsync(string word) => word switch
    {
        "version" => (await root.RequireAsync($"PUT /{name}-locked/in/k", "bytes", Probe.Governance, Probe.Until)).VersionId!,
        "held" => (await root.RequireAsync($"PUT /{name}-locked/in/held", "bytes", Probe.Governance, Probe.Until)).VersionId!,
        "spare" => (await root.RequireAsync($"PUT /{name}-locked/in/spare", "bytes")).VersionId!,
        _ => UploadId().Match((await root.RequireAsync($"POST /{name}-plain/in/parts?uploads")).Body).Groups[1].Value,
    };
}

using System.Globalization;
using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Remotes;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Remotes;

/// <summary>Shows the remotes, and the keys that were issued for replication.</summary>
internal static class RemoteLines
{
    public static void Show(IAnsiConsole console, RemoteList list)
    {
        Table table = Tables.New("Remote", "Address", "Region", "Key", "CA");
        foreach (KnownRemote remote in list.Remotes)
            Tables.Row(table, remote.Name, remote.Address, remote.Region, remote.KeyId, CaOf(remote));

        if (list.Remotes.Count > 0)
            console.Write(table);
        else
            console.WriteLine("The cluster has no remotes.");
        foreach (KnownRemote remote in list.Remotes)
        {
            if (string.Join(", ", OptionsOf(remote)) is { Length: > 0 } options)
                console.WriteLine($"Requests to {remote.Name} use {options}.");
        }

        foreach (KnownRemote remote in list.Remotes.Where(one => one.Allow.Count > 0 || one.Deletes || one.BytesPerSecond > 0))
        {
            string who = string.Join(", ", remote.Allow.Select(one => $"{one.Account}:{one.Pattern}").DefaultIfEmpty("nobody"));
            string limit = remote.BytesPerSecond > 0 ? $", at up to {StatusTable.Bytes(remote.BytesPerSecond)}/s" : "";
            console.WriteLine(
                $"Replication to {remote.Name} is allowed for {who}, {(remote.Deletes ? "with" : "without")} deletions{limit}.");
        }

        if (list.Accepted.Count > 0)
            ShowKeys(console, list.Accepted);
    }

    public static void ShowAccepted(IAnsiConsole console, Accepted answer)
    {
        AcceptedKey key = answer.Key;
        ShowKeys(console, [key]);
        if (answer.Secret is null)
        {
            console.WriteLine("The key and its secret are unchanged.");
            return;
        }

        // Bypass the console's word wrap, which would break a long line that is meant to be copied.
        TextWriter lines = console.Profile.Out.Writer;
        lines.WriteLine($"Secret: {answer.Secret}");
        lines.WriteLine("The secret is shown only once. Save it in a file, and run this command on the source cluster:");
        lines.WriteLine(
            $"  s3d admin remote set --name NAME --address https://HOST:PORT --key-id {key.KeyId} --secret-file FILE"
            + string.Concat(key.Buckets.Select(pattern => $" --allow 'ACCOUNT:{pattern}'"))
            + (key is { Deletes: true, Site: false } ? " --deletes" : ""));
        lines.WriteLine("--address is the S3 endpoint of this cluster. Add --ca FILE if its certificate is from a private CA.");
    }

    private static void ShowKeys(IAnsiConsole console, IReadOnlyList<AcceptedKey> keys)
    {
        Table accepted = Tables.New("Accepted from", "Key", "Buckets", "Deletions", "Restores");
        Table arriving = Tables.New("Bucket", "Replicated from", "Recovery point", "Last contact");
        foreach (AcceptedKey key in keys)
        {
            string buckets = key.Site ? "the whole site" : string.Join(' ', key.Buckets);
            Tables.Row(accepted, key.Name, key.KeyId, buckets, key.Deletes ? "yes" : "no", key.Restores ? "yes" : "no");
            foreach (ArrivingBucket one in key.Arriving)
                Tables.Row(arriving, one.Bucket, $"{key.Name}/{one.Source}", Time(one.CompleteUntil), Time(one.Heard));
        }

        console.Write(accepted);
        if (arriving.Rows.Count > 0)
            console.Write(arriving);
        foreach (AcceptedKey key in keys.Where(key => key.AheadUntil is not null))
            console.WriteLine($"Versions from {key.Name} are accepted with timestamps up to {Time(key.AheadUntil)}.");
    }

    private static string CaOf(KnownRemote remote) => remote switch
    {
        { OwnCa: true } => "custom",
        _ when remote.Address.StartsWith("https", StringComparison.Ordinal) => "system",
        _ => "",
    };

    private static IEnumerable<string> OptionsOf(KnownRemote remote)
    {
        if (remote.HasSessionToken)
            yield return "a session token";
        if (remote.VirtualHost)
            yield return "virtual-host addressing";
        if (remote.RequesterPays)
            yield return "requester pays";
        if (remote.Proxy is { } proxy)
            yield return $"the proxy {proxy}{(remote.HasProxyCredentials ? " with credentials" : "")}";
    }

    private static string Time(DateTimeOffset? time)
        => time?.UtcDateTime.ToString("u", CultureInfo.InvariantCulture) ?? "not known";
}

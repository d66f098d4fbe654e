using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Transport;

namespace Predastore.Cluster.Tests.Alerts;

/// <summary>A real SMTP server, Mailpit. It demands TLS and a password, and knows only recipients at example.com.</summary>
internal sealed class MailBox(string host) : IAsyncDisposable
{
    public const string Password = "password-of-the-mail-server";

    private readonly BrokerProcess _process = new();
    private readonly HttpClient _http = OneServer.Http();
    private string _scheme = "smtp";

    public string PasswordFile => Path.Combine(_process.Folder, "password");

    public string[] Server => ["--kind", "mail", "--address", $"{_scheme}://{host}:1025"];

    public string[] Login => ["--user", "s3", "--secret-file", PasswordFile];

    public string[] Trust => ["--target-ca", Path.Combine(_process.Folder, "ca.pem")];

    /// <param name="tls">One of Mailpit's flags, or null for a server without TLS.</param>
    public async Task StartAsync(string? tls = "--smtp-require-starttls")
    {
        using var ca = DevelopmentCa.Create("mail of the tests");
        IssuedCertificate issued = ca.IssueNode(1, [host]);
        Dictionary<string, string> files = new()
        {
            ["ca.pem"] = ca.CertificatePem,
            ["cert.pem"] = issued.CertificatePem,
            ["key.pem"] = issued.KeyPem,
            ["password"] = Password,
            ["users"] = $"s3:{Password}",
        };
        foreach ((string name, string text) in files)
            await File.WriteAllTextAsync(Path.Combine(_process.Folder, name), text);
        _scheme = tls == "--smtp-require-tls" ? "smtps" : "smtp";
        string[] security = tls is null
            ? ["--smtp-auth-allow-insecure", "--smtp-auth-accept-any"]
            : [tls, "--smtp-tls-cert", "cert.pem", "--smtp-tls-key", "key.pem", "--smtp-auth-file", "users"];
        await _process.StartAsync(
            new ProcessStartInfo(
                BrokerProcess.Find("/usr/bin/mailpit"),
                [
                    "--listen", $"{host}:8025", "--smtp", $"{host}:1025", "--database", "mail.db", "--disable-version-check",
                    "--smtp-disable-rdns", "--smtp-allowed-recipients", "@example.com$", .. security,
                ]),
            "[http] accessible via");
        await Wait.UntilAsync(IsUpAsync, ServerHosts.Limit, "the mail server");
    }

    public Task KillAsync() => _process.KillAsync();

    /// <summary>The oldest first.</summary>
    public async Task<JsonNode[]> ReadAsync()
    {
        JsonNode list = (await _http.GetFromJsonAsync<JsonNode>($"http://{host}:8025/api/v1/messages"))!;
        return await Task.WhenAll(list["messages"]!.AsArray().Reverse().Select(
            async one => (await _http.GetFromJsonAsync<JsonNode>($"http://{host}:8025/api/v1/message/{one!["ID"]}"))!));
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _process.DisposeAsync();
    }

    private async Task<bool> IsUpAsync()
    {
        try
        {
            return await ReadAsync() is not null;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace Predastore.Http.Tests.Encryption;

/// <summary>A Vault in development mode on a free port of loopback, with its transit engine.</summary>
internal sealed class RealVault : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("predastore-vault-").FullName;
    private readonly HttpClient _http;
    private readonly Process _process;

    private RealVault(string program)
    {
        using (var free = new TcpListener(IPAddress.Loopback, 0))
        {
            free.Start();
            _http = new HttpClient { BaseAddress = new Uri($"http://{free.LocalEndpoint}/"), Timeout = TimeSpan.FromSeconds(30) };
        }

        _http.DefaultRequestHeaders.Add("X-Vault-Token", "root");
        string[] flags =
            ["server", "-dev", "-dev-no-store-token", "-dev-root-token-id=root", $"-dev-listen-address={Address.Authority}"];
        _process = Process.Start(new ProcessStartInfo(program, flags)
        {
            RedirectStandardOutput = true, RedirectStandardError = true, Environment = { ["HOME"] = _folder },
        })!;
        _process.BeginErrorReadLine();
    }

    public Uri Address => _http.BaseAddress!;

    public string TokenFile => Path.Combine(_folder, "token");

    public static async Task<RealVault> StartAsync()
    {
        string? program = Environment.GetEnvironmentVariable("VAULT_PROGRAM");
        Skip.If(program is null, "it needs Vault: scripts/vault.sh runs it");
        var vault = new RealVault(program);
        try
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            while (await vault._process.StandardOutput.ReadLineAsync(limit.Token) is { } line
                && !line.StartsWith("Root Token", StringComparison.Ordinal))
                continue;
            await vault.WriteAsync("sys/mounts/transit", """{"type": "transit"}""");
            return vault;
        }
        catch
        {
            vault.Dispose();
            throw;
        }
    }

    /// <summary>A call of the root that must succeed.</summary>
    public async Task<string> WriteAsync(string path, string json = "{}")
    {
        using var body = new StringContent(json);
        using HttpResponseMessage answer = await _http.PostAsync(new Uri("v1/" + path, UriKind.Relative), body);
        string text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return text;
    }

    /// <summary>Makes a token and puts it into <see cref="TokenFile"/>.</summary>
    public async Task<string> NewTokenAsync(string json)
    {
        string token = (string)JsonNode.Parse(await WriteAsync("auth/token/create", json))!["auth"]!["client_token"]!;
        await File.WriteAllTextAsync(TokenFile + ".new", token);
        File.Move(TokenFile + ".new", TokenFile, overwrite: true);
        return token;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit(TimeSpan.FromSeconds(10));
        _process.Dispose();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}

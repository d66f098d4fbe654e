using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Spectre.Console;
using Xunit;

namespace Predastore.Host.Tests.Client;

/// <summary>What users wrote is shown to administrators as text, and never steers their terminal.</summary>
public sealed class TerminalTextSpecs : IDisposable
{
    private const string Written = "ä\e[2J\u009B\u202E\r\nyes: forged";
    private const string Shown = @"ä\u001B[2J\u009B\u202E\u000D\u000Ayes: forged";

    private readonly CommandRunner _runner = new();
    private readonly string _ca = Path.GetTempFileName();

    public void Dispose()
    {
        _runner.Dispose();
        File.Delete(_ca);
    }

    [Fact]
    public async Task Sid_should_stay_within_its_line()
    {
        await RunAsync(
            new { allowed = false, reason = Written, statements = new[] { Written } }, "access explain --action a --resource r");
        Assert.Equal($"no: {Shown}\n  {Shown}\n", _runner.Out.ToString());
    }

    [Fact]
    public async Task Cell_should_stay_within_its_row()
    {
        await RunAsync(new { result = new { Users = new[] { new { UserName = Written } } } }, "user list");
        Assert.Contains($"│ {Shown} │", _runner.Out.ToString());
    }

    [Fact]
    public async Task Policy_should_be_shown_as_the_same_json()
    {
        await RunAsync(new { bucket = "b", policy = "{\r\n\"Sid\": \"\u009B\u202E\"}" }, "bucket-policy show --bucket b");
        Assert.Equal("{\n\"Sid\": \"\\u009B\\u202E\"}\n", _runner.Out.ToString());
        Assert.Equal("\u009B\u202E", (string?)JsonNode.Parse(_runner.Out.ToString())!["Sid"]);
    }

    [Fact]
    public async Task Long_line_of_a_policy_should_stay_one_line()
    {
        string policy = $$"""{"Sid": "{{string.Concat(Enumerable.Repeat("long ", 100))}}"}""";
        await RunAsync(new { bucket = "b", policy }, "bucket-policy show --bucket b");
        Assert.Equal(policy + "\n", _runner.Out.ToString());
    }

    [Theory]
    [InlineData("access explain --action a --resource r")]
    [InlineData("bucket-policy show --bucket b")]
    public async Task Warning_should_be_shown_within_its_line(string command)
    {
        await RunAsync(new { reason = "", statements = Array.Empty<string>(), warnings = new[] { Written } }, command);
        Assert.EndsWith($"\n! {Shown}\n", _runner.Out.ToString());
    }

    [Fact]
    public async Task Error_should_be_escaped_too()
        => Assert.Contains(@"\u001B[2J\u202E", await _runner.FailAsync(ExitCode.Usage, "--\e[2J\u202E"));

    [Fact]
    public void Terminal_should_get_only_the_colours_of_the_program()
    {
        using var terminal = new StringWriter();
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.Yes, ColorSystem = ColorSystemSupport.Standard, Out = new AnsiConsoleOutput(terminal),
        }).Guarded();
        console.Write(new Text("a\e[2J\u202E\nb", new Style(decoration: Decoration.Bold)));
        Assert.Equal("\e[1ma\\u001B[2J\\u202E\e[0m\n\e[1mb\e[0m", terminal.ToString());
    }

    private async Task RunAsync(object answer, string command)
    {
        await using FakeDoor door = await FakeDoor.StartAsync(
            http => http.Response.WriteAsJsonAsync(answer, JsonSerializerOptions.Default));
        await File.WriteAllTextAsync(_ca, door.CaPem);
        _runner.Environment["AWS_ACCESS_KEY_ID"] = RealDoor.Admin.AccessKeyId;
        _runner.Environment["AWS_SECRET_ACCESS_KEY"] = RealDoor.Admin.SecretAccessKey;
        await _runner.RunAsync(["admin", .. command.Split(' '), "--endpoint", door.Address.AbsoluteUri, "--tls-ca", _ca]);
        Assert.Equal("", _runner.Error.ToString());
    }
}

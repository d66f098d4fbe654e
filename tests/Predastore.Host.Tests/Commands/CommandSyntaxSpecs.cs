using System.CommandLine;
using System.CommandLine.Parsing;
using Predastore.Host.Commands;
using Predastore.Host.Commands.Help;
using Predastore.Host.Config;

namespace Predastore.Host.Tests.Commands;

public sealed class CommandSyntaxSpecs : CommandSpecs
{
    [Theory]
    [InlineData("admin user add ann --may-read a b", "s3d admin user add --name=ann --may-read=a,b")]
    [InlineData("admin user add add", "s3d admin user add --name=add")]
    [InlineData("admin user rm --account ann ann", "s3d admin user remove --account=ann --name=ann")]
    [InlineData("admin user rm --json ls", "s3d admin user remove --json= --name=ls")]
    [InlineData("admin disk drain 7 8", "s3d admin disk drain --id=7,8")]
    [InlineData("site join dr", "s3d site join --remote=dr")]
    [InlineData("bucket ls", "s3d bucket list")]
    [InlineData("admin backup --repository ls", "s3d admin backup --repository=ls")]
    [InlineData("--base-path bucket", "s3d --base-path=bucket")]
    [InlineData("--encryption-key-file help", "s3d --encryption-key-file=help")]
    [InlineData("server profile", "s3d server")]
    public void Short_forms_should_parse_and_take_no_value_from_an_option(string line, string expected)
    {
        ParseResult result = CommandLine.Parse(CommandLine.Create(_runner.Context), line.Split(' '));

        Assert.Empty(result.Errors);
        IEnumerable<string> options = result.CommandResult.Children.OfType<OptionResult>().Where(option => !option.Implicit)
            .Select(option => $" {option.Option.Name}={string.Join(',', option.Tokens)}");
        Assert.Equal(expected, HelpText.PathOf(result.CommandResult) + string.Concat(options));
    }

    [Theory]
    [InlineData("admin", "needs a command: access, account, ")]
    [InlineData("admin usr list", "did you mean 's3d admin user'?")]
    [InlineData("admin user lsit", "did you mean 's3d admin user list'?")]
    [InlineData("admin user delete ann", "did you mean 's3d admin user remove'?")]
    [InlineData("admin user frobnicate", "the commands are: list, show, add")]
    [InlineData("user list", "did you mean 's3d admin user'?")]
    [InlineData("admin status", "did you mean 's3d status'?")]
    [InlineData("help admin usr", "did you mean 's3d admin user'?")]
    [InlineData("admin user add --nmae=ann", "unknown option '--nmae'; did you mean '--name'?")]
    [InlineData("bucket create abc --versoning", "did you mean '--versioning'?")]
    [InlineData("admin user rm ann bob", "unexpected argument 'bob'")]
    [InlineData("admin user rm ann --name bob", "unexpected argument 'ann'")]
    [InlineData("admin key add ann", "unexpected argument 'ann'")]
    [InlineData("admin user add --may-read photos ann", "'--name' is required")]
    [InlineData("--profile dr status", "--profile must come after 'status'")]
    [InlineData("admin backup --profile dr status", "--profile has no effect before 'status'")]
    [InlineData("admin backup --repository x list", "--repository has no effect before 'list'")]
    [InlineData("bucket create abc --object-lock compliance", "take no value")]
    [InlineData("bucket create abc --versioning off", "take no value")]
    [InlineData("admin backup --endpoint ftp://x status", "ftp://x is not an address")]
    [InlineData("admin history --points 0", "The number of points must be between 1 and")]
    [InlineData("bucket create photos/cat", "is not a bucket name")]
    public async Task Mistake_should_be_named_with_a_suggestion(string line, string expected)
    {
        _runner.Environment["AWS_ENDPOINT_URL"] = "http://127.0.0.1:0";
        _runner.Environment["AWS_ACCESS_KEY_ID"] = _runner.Environment["AWS_SECRET_ACCESS_KEY"] = "unused";

        Assert.Contains(expected, await _runner.FailAsync(ExitCode.Usage, line.Split(' ')));
    }

    [Fact]
    public async Task Cluster_file_before_the_command_should_override_the_variables()
    {
        _runner.Environment["AWS_ENDPOINT_URL"] = "http://127.0.0.1:0";

        Assert.NotEqual(0, await _runner.RunAsync("--config", "missing.toml", "admin", "user", "rm", "ann"));
        Assert.Contains("missing.toml does not exist", _runner.Error.ToString());
    }

    [Fact]
    public async Task Help_command_should_show_the_positional_name()
    {
        Assert.Equal(0, await _runner.RunAsync("help", "admin", "user", "rm"));

        Assert.Contains("s3d admin user remove [--name] NAME [options]", _runner.Out.ToString());
    }

    [Theory]
    [InlineData("admin us", "usage user")]
    [InlineData("help admin us", "usage user")]
    [InlineData("admin user add ann --may", "--may-read --may-restore --may-write")]
    [InlineData("admin user ls --js", "--json")]
    [InlineData("status --verbose --fail-if d", "degraded down")]
    [InlineData("bucket anonymous --wait 1m photos ", "download none public upload")]
    [InlineData("status -c ", "")]
    [InlineData("server ", "")]
    public async Task Completion_should_offer_what_fits_and_leave_paths_to_the_shell(string line, string expected)
    {
        Assert.Equal(0, await _runner.RunAsync([Completion.Request, .. line.Split(' ')]));

        Assert.Equal(expected, _runner.Out.ToString().ReplaceLineEndings(" ").TrimEnd());
    }
}

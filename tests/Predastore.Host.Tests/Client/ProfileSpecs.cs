using System.CommandLine;
using System.Net;
using Predastore.Host.Client;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Predastore.Shards;

namespace Predastore.Host.Tests.Client;

public sealed class ProfileSpecs : IDisposable
{
    private const string Key = "AWS_ACCESS_KEY_ID=env AWS_SECRET_ACCESS_KEY=s", Url = "AWS_ENDPOINT_URL=https://env.test";
    private const string Root = "MINIO_ROOT_USER=root MINIO_ROOT_PASSWORD=long-enough";

    private readonly CommandRunner _runner = new();
    private readonly TempFolder _home = new();

    public ProfileSpecs()
    {
        _runner.Environment["HOME"] = _home.Path;
        Directory.CreateDirectory(_home[".aws"]);
        _home.Write(".aws/credentials", "[aws]\r\naws_access_key_id=aws\r\naws_secret_access_key = s\r\n");
        _home.Write(".aws/config", """
            [profile aws] # a comment
            endpoint_url = https://general.test
            services = own
            [services own]
            s3 =
              endpoint_url = https://aws.test
            iam =
              endpoint_url = https://iam.test
            [profile amazon]
            region = eu-west-1
            [profile role]
            endpoint_url = https://role.test
            role_arn = arn
            aws_access_key_id = a
            aws_secret_access_key = b
            [profile broken]
            secret
            """);
        foreach (string name in (string[])["default", "main"])
        {
            new ProfileStore(_runner.Context.Environment).Save(
                new ConnectionProfile(name) { Endpoint = $"http://{name}.test", KeyId = name, Secret = "s", AllowsHttp = true });
        }
    }

    public void Dispose()
    {
        _runner.Dispose();
        _home.Dispose();
    }

    [Theory]
    [InlineData("", "", "default@default.test")]
    [InlineData($"{Root} {Key} {Url} S3D_PROFILE=aws", "--profile main", "main@main.test")]
    [InlineData($"{Root} S3D_PROFILE=main", "--endpoint https://flag.test", "main@flag.test")]
    [InlineData($"{Key} {Url}", "--profile aws", "aws@aws.test")]
    [InlineData("AWS_PROFILE=aws", "", "aws@aws.test")]
    [InlineData("AWS_PROFILE=aws AWS_CONFIG_FILE=~/.aws/config", "", "aws@aws.test")]
    [InlineData($"AWS_PROFILE=aws {Url}", "", "aws@env.test")]
    [InlineData($"AWS_DEFAULT_PROFILE=aws {Url} AWS_ENDPOINT_URL_S3=https://s3.test", "", "aws@s3.test")]
    [InlineData($"AWS_PROFILE=aws {Key}", "", "env@aws.test")]
    [InlineData($"AWS_PROFILE=broken {Key} {Url}", "", "env@env.test")]
    [InlineData($"AWS_PROFILE=missing {Key}", "--endpoint https://flag.test", "env@flag.test")]
    [InlineData($"AWS_PROFILE=aws {Root}", "", "root@127.0.0.1")]
    public void Only_a_chosen_profile_should_override_a_complete_environment(string variables, string flags, string expected)
    {
        StatusTarget target = Resolve(variables, flags);

        Assert.Equal(expected, $"{target.Credentials.AccessKeyId}@{target.Endpoints[0].Host}");
    }

    [Theory]
    [InlineData("", "--profile mian", "saved profiles: default, main")]
    [InlineData("", "--profile main --config x", "either --profile or --config")]
    [InlineData("", "--profile main --endpoint http://other.test", "plain HTTP")]
    [InlineData("", "--endpoint https://other.test", "no credentials")]
    [InlineData("AWS_ENDPOINT_URL_S3=https://s3.test", "", "use --profile")]
    [InlineData("S3D_ADDRESS=:9100", "", "use --profile")]
    [InlineData("MINIO_CONFIG_ENV_FILE=mistyped.env", "", "use --profile")]
    [InlineData("AWS_PROFILE=aws AWS_ACCESS_KEY_ID=jörg AWS_SECRET_ACCESS_KEY=s", "", "character 2 of the access key ID")]
    [InlineData("AWS_PROFILE=main", "", "no such profile")]
    [InlineData("AWS_PROFILE=amazon", "", "no endpoint_url")]
    [InlineData("AWS_PROFILE=role", "", "no long-term access key")]
    [InlineData("AWS_PROFILE=broken", "", "config:17: this line is not a setting")]
    public void Unusable_profile_should_never_fall_back_to_another_cluster(string variables, string flags, string expected)
        => Assert.Contains(expected, Assert.Throws<StartupException>(() => Resolve(variables, flags)).Message);

    [Theory]
    [InlineData("MINIO_ADDRESS=:9100")]
    [InlineData("MINIO_OPTS=\"--quiet --address :9100\"")]
    public void Environment_file_should_give_the_address_of_its_server(string line)
        => Assert.Equal(9100, Resolve($"{Root} MINIO_CONFIG_ENV_FILE={_home.Write("env", line)}", "").Endpoints[0].Port);

    [Theory]
    [InlineData("\"long\\$secret\"", true)]
    [InlineData("\"long\\\"secret\"", true)]
    [InlineData("long\\#secret", true)]
    [InlineData("'long'\\''secret'", true)]
    [InlineData("\"long\"\"secret\"", true)]
    [InlineData("'long\\$\"secret'", false)]
    [InlineData("\"long$secret's\"", false)]
    public void Denial_should_name_a_password_that_systemd_reads_differently(string value, bool differs)
    {
        string file = _home.Write("env", $"MINIO_ROOT_USER=admin\nMINIO_ROOT_PASSWORD={value}\n");
        var failures = new NodeFailures(Resolve($"MINIO_CONFIG_ENV_FILE={file}", ""));

        failures.Inspect(HttpStatusCode.Forbidden, []);

        Assert.Contains(differs ? "env:2: systemd removes backslashes" : "its secret or the region", failures.ToError().Message);
        Assert.DoesNotContain("long", failures.ToError().Message);
    }

    [Fact]
    public async Task Profile_should_be_saved_privately_listed_without_its_secret_and_removed()
    {
        const string Secret = "hidden\\\"é#";
        string[] flags = ["--endpoint", "https://dr.test", "--key-id", "ann", "--secret-file", _home.Write("s", Secret + "\r\n")];
        Assert.Contains("not a profile name", await _runner.FailAsync(ExitCode.Usage, ["profile", "set", "../dr", .. flags]));
        Assert.Equal(0, await _runner.RunAsync(["profile", "set", "dr", .. flags]));
        Assert.Equal(0, await _runner.RunAsync("profile", "ls"));

        Assert.Equal(Secret, Resolve("", "--profile dr").Credentials.SecretAccessKey);
        Assert.Contains("dr.test", _runner.Out.ToString());
        Assert.DoesNotContain("hidden", _runner.Out.ToString());
        string path = _home[".config/predastore/profiles/dr.toml"];
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        Assert.Equal(0, await _runner.RunAsync("profile", "rm", "dr"));
        Assert.False(File.Exists(path));
    }

    [Fact]
    public void Random_sections_should_parse_or_be_refused_and_leave_other_sections_intact()
    {
        var random = new Random(1);
        string[] pieces = ["\n", "\n", " ", "\t", "=", ":", "[", "]", "#", "\"", "s3", "s3 =\n", "key", "é"];
        for (int round = 0; round < 2000; round++)
        {
            string noise = $"[a]\n{string.Concat(random.GetItems(pieces, random.Next(20)))}\n";
            string text = $"{noise}[ profile  b ]\ns3 =\n key = 1\nkey = x={round}\n{noise}";

            Assert.True(Record.Exception(() => AwsProfiles.Parse(text, "a")) is null or TextFileException, text);
            Assert.Equal(
                ["s3.key 1", $"key x={round}"], AwsProfiles.Parse(text, "profile b").Select(pair => $"{pair.Key} {pair.Value}"));
        }
    }

    private StatusTarget Resolve(string variables, string flags)
    {
        foreach (string[] pair in variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split('=')))
            _runner.Environment[pair[0]] = pair[1];
        var command = new Command("test");
        var options = new TargetOptions(command);
        return options.Read(command.Parse(flags), _runner.Context);
    }
}

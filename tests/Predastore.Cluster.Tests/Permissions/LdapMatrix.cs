using System.Xml.Linq;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>Sends S3 and admin requests with every key of <see cref="LdapCompany"/>, and as every person.</summary>
internal static class LdapMatrix
{
    public const string Admin = "/minio/admin/v3/";

    private static readonly string[] People = ["alice", "bob", "carol", "dave", "jo", "gone", "guest"];
    private static readonly string[] Keys = [.. People.Except(["guest"]), "disabled", "expiring", "limited"];
    private static readonly string[] Objects = ["ldap/alice", "ldap/bob", "aws/alice", "aws/bob", "id/alice", "team", "secret"];

    private static readonly (string Line, string Body)[] Requests =
    [
        .. Objects.SelectMany(key => new[] { ($"GET /files/{key}", ""), ($"PUT /files/{key}", "data") }),
        ("GET /files", ""), ("DELETE /files/absent", ""), ("GET /files?versioning", ""),
        ($"GET {Admin}info", ""), ($"GET {Admin}datausageinfo", ""), ($"GET {Admin}groups", ""),
        ($"GET {Admin}list-canned-policies", ""), ($"GET {Admin}info-canned-policy?name=homes", ""),
        ($"GET {Admin}get-bucket-quota?bucket=files", ""), ($"GET {Admin}list-remote-targets?bucket=files&type=", ""),
        ($"PUT {Admin}set-bucket-quota?bucket=files", """{"size":0}"""),
        ($"PUT {Admin}add-canned-policy?name=probe", new PolicyCase(PolicyForm.Only, "GetObject").TextFor("")),
        ($"DELETE {Admin}remove-canned-policy?name=probe", ""),
        ($"PUT {Admin}set-user-or-group-policy?isGroup=false&policyName=&userOrGroup=guest", ""),
    ];

    // These have encrypted bodies, which cost too much time to send them for everybody.
    private static readonly (string Key, string Words)[] Commands =
    [
        ("alice", "accesskey create store"), ("alice", "accesskey ls store"), ("alice", "accesskey create store bob"),
        ("alice", "accesskey ls store bob"), ("alice", "accesskey rm store bob-key"), ("alice", "accesskey ls store --all"),
        ("alice", "accesskey enable store disabled-key"), ("alice", "policy attach store readwrite --user alice"),
        ("bob", "accesskey create store"), ("jo", "accesskey create store alice"), ("dave", "policy entities store"),
        ("carol", "accesskey create store alice"),
    ];

    public static int Count => ((People.Length + Keys.Length) * Requests.Length) + People.Length;

    public static async Task FillAsync(Caller root)
    {
        await root.RequireAsync("PUT /files");
        foreach (string key in Objects)
            await root.RequireAsync($"PUT /files/{key}", "data");
    }

    /// <summary>The requests that a store allows, each as <c>CALLER: REQUEST</c>.</summary>
    public static async Task<List<string>> AllowedAsync(Caller store)
    {
        List<string> allowed = [];

        // The keys come first, because a sign-in refreshes what the store knows about a person.
        foreach (string key in Keys)
            await ProbeAsync($"{key}-key", store.WithKey(key));
        foreach (string person in People)
        {
            using var form = new FormUrlEncodedContent(
            [
                new("Action", "AssumeRoleWithLDAPIdentity"), new("Version", "2011-06-15"), new("LDAPUsername", person),
                new("LDAPPassword", $"{person}-secret"),
            ]);
            using HttpResponseMessage response = await store.Http.PostAsync(new Uri(store.Url), form);
            if (!response.IsSuccessStatusCode)
                continue;
            allowed.Add($"{person}: sign in");
            ILookup<string, string> fields = XDocument.Parse(await response.Content.ReadAsStringAsync()).Descendants()
                .ToLookup(element => element.Name.LocalName, element => element.Value);
            Caller session = store with { KeyId = fields["AccessKeyId"].Single(), Secret = fields["SecretAccessKey"].Single() };
            await ProbeAsync(person, session, $"x-amz-security-token: {fields["SessionToken"].Single()}");
        }

        return allowed;

        async Task ProbeAsync(string name, Caller caller, params string[] headers)
        {
            foreach ((string line, string body) in Requests)
            {
                Reply reply = await caller.SendAsync(line, body, headers);
                Assert.True(reply.Status is < 300 or 403, $"{store.Url}: {name}: {line}: {reply}");
                if (reply.Status != 403)
                    allowed.Add($"{name}: {line}");
            }
        }
    }

    /// <summary>The commands of <c>mc idp ldap</c> that succeed.</summary>
    public static async Task<List<string>> AllowedCommandsAsync(Caller store)
    {
        List<string> allowed = [];
        foreach ((string key, string words) in Commands)
        {
            if ((await LdapCompany.McAsync(store.WithKey(key), $"mc idp ldap {words}")).Code == 0)
                allowed.Add($"{key}: {words}");
        }

        return allowed;
    }
}

using System.Security.Claims;
using Sched.V1;

namespace Sched.Server.Auth;

/// <summary>A user whom the identity provider has authenticated.</summary>
/// <param name="Name">The name to display. Users can change it, and two users can have the same.</param>
/// <param name="Subject">See <see cref="Token.Subject"/>.</param>
/// <param name="Grants">The roles of all matching rules.</param>
internal sealed record OidcUser(string Name, string Subject, RoleBinding[] Grants);

/// <summary>Decides which of an identity provider's claims to trust, and maps them to a user.</summary>
internal static class OidcClaims
{
    // The claims that can supply the user name, in order of preference.
    private static readonly string[] UserNameClaims = ["preferred_username", "email", "sub"];

    // The profile claims of OpenID Connect Core 1.0, section 5.1, and Entra ID's display names.
    private static readonly string[] EditableClaims =
    [
        "name", "given_name", "family_name", "middle_name", "nickname", "preferred_username", "profile", "picture",
        "website", "gender", "birthdate", "zoneinfo", "locale", "address", "upn", "unique_name",
    ];

    /// <summary>The name of the claim that determines a user's roles.</summary>
    public static string GetRoleClaim(OidcProvider settings) => settings.Claim.Length == 0 ? "groups" : settings.Claim;

    /// <summary>Returns why a claim must not determine roles, or null if it may.</summary>
    public static string? DescribeIfEditable(string claim) => EditableClaims.Contains(claim)
        ? $"users can choose or change the claim '{claim}', so it cannot grant roles. Use groups, roles, email or sub."
        : null;

    /// <summary>
    /// Drops the claims that the provider has not verified. Pass the claims of one token or response, because they say
    /// nothing about the address in another.
    /// </summary>
    public static List<Claim> KeepVerified(IReadOnlyList<Claim> claims) =>
    [
        .. claims.Where(claim => claim.Type switch
        {
            // Entra ID has its own claim, for an address whose domain belongs to the user's tenant.
            "email" => IsTrue(Find(claims, "email_verified") ?? Find(claims, "xms_edov")),
            "phone_number" => IsTrue(Find(claims, "phone_number_verified")),
            _ => true,
        }),
    ];

    /// <param name="settings">The rules.</param>
    /// <param name="claims">The result of <see cref="KeepVerified"/>, with a subject.</param>
    /// <exception cref="Sdk.SchedException">The user gets no role.</exception>
    public static OidcUser MapToUser(OidcProvider settings, List<Claim> claims)
    {
        // The settings may have been stored without this check.
        var roleClaim = GetRoleClaim(settings);
        if (DescribeIfEditable(roleClaim) is { } problem)
        {
            throw OidcClient.CreateLoginException(
                $"An administrator must run 'schedctl dashboard settings --claim', because {problem}");
        }

        var name = UserNameClaims.Select(type => Find(claims, type)).First(static name => name is { Length: > 0 })!;
        var values = claims.Where(claim => claim.Type == roleClaim).Select(static claim => claim.Value).ToHashSet();
        RoleBinding[] grants =
            [.. settings.Rules.Where(rule => values.Contains(rule.Value)).SelectMany(static rule => rule.Grants)];
        return grants.Length > 0
            ? new OidcUser(name, $"{Find(claims, "iss")} {Find(claims, "sub")}", grants)
            : throw OidcClient.CreateLoginException(
                $"You are authenticated as {name}, but {ExplainMissingRole(roleClaim, values.Count > 0, claims)}");
    }

    public static string? Find(IEnumerable<Claim> claims, string type) =>
        claims.FirstOrDefault(claim => claim.Type == type)?.Value;

    private static string ExplainMissingRole(string roleClaim, bool hasValues, List<Claim> claims) =>
        !hasValues && IsLeftOut(roleClaim, claims)
            ? $"the provider left out your '{roleClaim}' claim, because it has too many values (group overage). Ask an "
                + "administrator to send only the groups that are assigned to the application, or to assign "
                + "application roles and run: schedctl dashboard settings --claim roles."
        : !hasValues && roleClaim is ("email" or "phone_number")
            ? $"the provider has not verified your '{roleClaim}' claim. Verify it in your account there."
        : "no login rule grants you access. Ask an administrator to run: schedctl dashboard settings --allow.";

    // Above 200 groups, Entra ID sends a reference to them instead (OpenID Connect Core 1.0, section 5.6.2).
    private static bool IsLeftOut(string type, List<Claim> claims) =>
        Find(claims, "_claim_names")?.Contains($"\"{type}\"", StringComparison.Ordinal) == true
        || (type == "groups" && IsTrue(Find(claims, "hasgroups")));

    private static bool IsTrue(string? value) => value is "true" or "True" or "1";
}

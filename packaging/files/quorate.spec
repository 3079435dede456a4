# The files are complete: do not strip or rewrite them, and do not link their build IDs into /usr/lib/.build-id.
%global __os_install_post %{nil}
%global __arch_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w1.gzdio
%global _binary_filedigest_algorithm 8
# Record nothing about the build machine.
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: quorate
Version: @VERSION@
Release: @RELEASE@
Summary: @SUMMARY@
License: @LICENSE@
Group: Applications/Databases
Packager: @MAINTAINER@
# Otherwise the package would offer its private libssl and libstdc++ to other packages.
AutoReqProv: no
Requires: @REQUIRES@, bash, coreutils, findutils, grep, util-linux
Suggests: pgbackrest
Requires(preun): coreutils, grep
Requires(postun): coreutils, grep

%description
@DESCRIPTION@

%install
cp -al "%{staged}/." "%{buildroot}"

# Unlike the post scriptlet, this one runs after the files of the old version are deleted.
%posttrans
@POSTTRANS@
%preun
@PREUN@
%postun
@POSTUN@
%files
%defattr(-,root,root,-)
%dir /etc/quorate
/usr/bin/quorate
/usr/lib/quorate
/usr/lib/systemd/system/*.service
/usr/share/quorate
/usr/share/bash-completion/completions/quorate
/usr/share/zsh/site-functions/_quorate
%doc /usr/share/man/man1/quorate.1.gz
%doc /usr/share/doc/quorate
%license /usr/share/licenses/quorate

%changelog
* @DATE@ @MAINTAINER@ - @VERSION@-@RELEASE@
- See /usr/share/doc/quorate/CHANGELOG.md for the changes.

install(FILES musterd.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
install(FILES muster.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES muster.toml.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
install(FILES muster-hooks.7 DESTINATION ${CMAKE_INSTALL_MANDIR}/man7)

install(CODE "set(manual_source [[${CMAKE_CURRENT_SOURCE_DIR}]])
    set(manual_destination [[${CMAKE_INSTALL_DOCDIR}]])")
install(SCRIPT install.cmake)

set(examples ${CMAKE_INSTALL_DOCDIR}/examples)
install(FILES examples/vip/README.md examples/vip/vip.service DESTINATION ${examples}/vip)
install(PROGRAMS examples/vip/vip.py DESTINATION ${examples}/vip)
install(DIRECTORY examples/alerts examples/kubernetes examples/templates DESTINATION ${examples})
install(FILES examples/cron/README.md examples/cron/hourly examples/cron/nightly DESTINATION ${examples}/cron)
install(FILES examples/http/deploy.go examples/http/deploy.mjs examples/http/worker.mjs DESTINATION ${examples}/http)
install(PROGRAMS examples/http/lock.sh DESTINATION ${examples}/http)
install(FILES examples/locks/README.md examples/locks/singleton.service examples/locks/rolling-reboot.service
    examples/locks/rolling-reboot.timer examples/locks/rolling-reboot-unlock.service DESTINATION ${examples}/locks)
install(FILES examples/locks/nightly.service examples/locks/nightly.timer DESTINATION ${examples}/locks)
install(PROGRAMS examples/locks/nightly.sh DESTINATION ${examples}/locks)
install(FILES examples/clients/CMakeLists.txt examples/clients/worker.cpp DESTINATION ${examples}/clients)
install(PROGRAMS examples/clients/cache.py examples/clients/worker.py examples/clients/worker.sh DESTINATION ${examples}/clients)
install(FILES examples/monitoring/README.md monitoring/alerts.yaml monitoring/alerts_test.yaml
    monitoring/dashboard.json DESTINATION ${examples}/monitoring)
